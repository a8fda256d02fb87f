# Verifies a part of the logs on every broker, collects the results, and compares the
# replicas of the whole cluster:
#
#   CGO_ENABLED=0 go build .
#   ansible-playbook -i inventory -e kafsck_binary=$PWD/kafsck docs/recipes/playbook.yaml
#
# Leave out kafsck_binary if kafsck is installed here and on the brokers. Set kafka_user
# if the broker's user isn't kafka.
# If the log dirs aren't /var/lib/kafka/data, list them in log_dirs in the inventory.
# Set scrub_every and scrub_rate_limit to change the period and the rate of the scrub.
- name: Verify a part of the logs
  hosts: brokers
  gather_facts: false
  become: "{{ as_kafka | default(true) }}"
  vars:
    broker_user: "{{ kafka_user | default('kafka') if as_kafka | default(true) | bool else '' }}"
    # become_user would need a home directory and ACLs, which a fresh host lacks.
    as_broker: "{{ ['runuser', '-u', broker_user, '--'] if broker_user else [] }}"
    program: "{{ bin_dir | default('/usr/local/bin') + '/kafsck' if kafsck_binary is defined else 'kafsck' }}"
    data: "{{ log_dirs | default(['/var/lib/kafka/data']) }}"
    pace: [--every, "{{ scrub_every | default('28d') }}", --rate-limit, "{{ scrub_rate_limit | default('50MB/s') }}"]
    state: "{{ state_dir | default('/var/lib/kafsck') }}"
    results: "{{ results_dir | default(playbook_dir + '/results') }}"
  tasks:
    - name: Install kafsck
      ansible.builtin.copy:
        src: "{{ kafsck_binary }}"
        dest: "{{ program }}"
        mode: "0755"
      when: kafsck_binary is defined

    - name: Create the state directory
      ansible.builtin.file:
        path: "{{ state }}"
        state: directory
        owner: "{{ broker_user or omit }}"
        mode: "0755" # the node exporter reads the metrics

    - name: Scrub
      ansible.builtin.command:
        argv: "{{ as_broker + [program, 'scrub', '--format', 'json', '--quiet', '--state', state] + pace + data }}"
      register: scrub
      async: 86400
      poll: 10
      changed_when: false
      # Without a summary there is no new digest, and an old one must not be compared.
      failed_when: "'scrub-summary' not in scrub.stdout | default('')"

    - name: Collect the digests
      ansible.builtin.fetch:
        src: "{{ state }}/digest.kfd"
        dest: "{{ results }}/{{ inventory_hostname }}.kfd"
        flat: true

    - name: Collect the results
      ansible.builtin.copy:
        content: "{{ scrub.stdout }}\n"
        dest: "{{ results }}/{{ inventory_hostname }}.ndjson"
        mode: "0644"
      delegate_to: localhost
      become: false

- name: Compare the replicas
  hosts: localhost
  gather_facts: false
  vars:
    results: "{{ results_dir | default(playbook_dir + '/results') }}"
  tasks:
    - name: Compare the digests of all brokers
      ansible.builtin.command:
        argv: "{{ [kafsck_binary | default('kafsck'), 'compare', '--format', 'json'] + (groups['brokers'] | map('regex_replace', '^(.*)$', results + '/\\1.kfd') | list) }}"
      register: compare
      changed_when: false
      failed_when: compare.rc not in [0, 1, 3]

    - name: Keep the comparison
      ansible.builtin.copy:
        content: "{{ compare.stdout }}\n"
        dest: "{{ results }}/compare.ndjson"
        mode: "0644"

    - name: Fail where a replica is wrong
      ansible.builtin.assert:
        that: compare.rc == 0
        fail_msg: "{{ compare.stdout_lines | map('from_json') | selectattr('odd', 'defined') | selectattr('odd') | map(attribute='partition') | join(', ') or compare.stderr }}"

# The digests don't show a wrong index, or a file that could not be read. This comes last, so that all replicas are compared first.
- name: Report the scrubs
  hosts: brokers
  gather_facts: false
  tasks:
    - name: Fail where a scrub has found a problem
      ansible.builtin.assert:
        that: scrub.rc == 0
        fail_msg: "scrub exited with {{ scrub.rc }}; {{ inventory_hostname }}.ndjson in the results has its findings. {{ scrub.stderr }}"
