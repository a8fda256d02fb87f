package logdir

import "sync"

// currentView is the View that the readers of a listing share. It lasts until the last of them has left it.
type currentView struct {
	mutex   sync.Mutex
	view    *View // nil if there is none
	readers int
}

func (c *currentView) get() *View {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.view
}

// enter adds a reader to the current view, and returns that. If there is none, v becomes the current one. The caller
// calls leave.
func (c *currentView) enter(v *View) *View {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.view == nil {
		c.view = v
		v.files.begin()
	}
	c.readers++
	return c.view
}

// joinWhole is enter if there is a current view with the reach WholePartition, and otherwise returns nil.
func (c *currentView) joinWhole() *View {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.view == nil || c.view.isPartial {
		return nil
	}
	c.readers++
	return c.view
}

// leave removes a reader. The last one closes the view's files.
func (c *currentView) leave() {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.readers--; c.readers == 0 {
		c.view.files.end()
		c.view = nil
	}
}

// hasOneReader reports whether v is the current view, and nobody shares it with the caller.
func (c *currentView) hasOneReader(v *View) bool {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.view == v && c.readers == 1
}
