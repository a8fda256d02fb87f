package serverlog

import (
	"strings"
	"sync"
)

// systemErrors has the C library's texts in Chinese, Japanese, Korean, Russian, German, French,
// Spanish and Portuguese. Java puts them into its exceptions in the language of the machine.
var systemErrors = map[string][]string{
	"No space left on device": {
		"设备上没有空间", "デバイスに空き領域がありません", "장치에 남은 공간이 없음", "На устройстве не осталось свободного места",
		"Auf dem Gerät ist kein Speicherplatz mehr verfügbar", "Aucun espace disponible sur le périphérique", "No queda espacio en el dispositivo", "Não há espaço disponível no dispositivo",
	},
	"Permission denied": {
		"权限不够", "許可がありません", "허가 거부", "Отказано в доступе",
		"Keine Berechtigung", "Permission non accordée", "Permiso denegado", "Permissão negada",
	},
	"No such file or directory": {
		"没有那个文件或目录", "そのようなファイルやディレクトリはありません", "그런 파일이나 디렉터리가 없습니다", "Нет такого файла или каталога",
		"Datei oder Verzeichnis nicht gefunden", "Aucun fichier ou dossier de ce type", "No existe el fichero o el directorio", "Arquivo ou diretório inexistente",
	},
	"Too many open files": {
		"打开的文件过多", "ファイルを開きすぎです", "열린 파일이 너무 많음", "Слишком много открытых файлов",
		"Zu viele offene Dateien", "Trop de fichiers ouverts", "Demasiados ficheros abiertos", "Muitos arquivos abertos",
	},
	"Input/output error": {
		"输入/输出错误", "入力/出力エラーです", "입력/출력 오류", "Ошибка ввода/вывода",
		"Eingabe-/Ausgabefehler", "Erreur d'entrée/sortie", "Error de entrada/salida", "Erro de entrada/saída",
	},
	"Read-only file system": {
		"只读文件系统", "読み込み専用ファイルシステムです", "읽기전용 파일 시스템", "Файловая система доступна только для чтения",
		"Das Dateisystem ist nur lesbar", "Système de fichiers accessible en lecture seulement", "Sistema de ficheros de sólo lectura", "Sistema de arquivos somente para leitura",
	},
	"Invalid argument": {
		"无效的参数", "無効な引数です", "부적절한 인수", "Недопустимый аргумент",
		"Das Argument ist ungültig", "Argument invalide", "Argumento inválido",
	},
	"Structure needs cleaning": {
		"结构需要清理", "構造体を内容消去する必要があります", "구조에 청소가 필요합니다", "Структуру необходимо почистить",
		"Die Struktur muss bereinigt werden", "La structure a besoin d'un nettoyage", "La estructura necesita una limpieza", "A estrutura necessita de limpeza",
	},
}

var toEnglish = sync.OnceValue(func() *strings.Replacer {
	var pairs []string
	for english, translations := range systemErrors {
		for _, translation := range translations {
			pairs = append(pairs, translation, english)
		}
	}
	return strings.NewReplacer(pairs...)
})

// inEnglish translates the operating system's error message in a log line with an exception, so that the patterns that
// recognize a broker's failures only need the English text.
func inEnglish(line []byte) []byte {
	if !has(line, "Exception: ") {
		return line
	}
	return []byte(toEnglish().Replace(string(line)))
}
