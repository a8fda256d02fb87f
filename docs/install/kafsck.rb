# The Homebrew formula. .ci/packages fills in the version and the checksum.
class Kafsck < Formula
  desc "Checks, repairs and rescues the files of an Apache Kafka broker"
  homepage "https://github.com/kafsck/kafsck"
  url "https://github.com/kafsck/kafsck/archive/refs/tags/v@VERSION@.tar.gz"
  sha256 "@SHA256@"
  license "Apache-2.0"

  depends_on "go" => :build

  def install
    ENV["CGO_ENABLED"] = "0"
    system "go", "build", *std_go_args(ldflags: "-s -w -X github.com/kafsck/kafsck/cmd.buildVersion=#{version}")
    system "go", "run", "./internal/dev/gendocs", "-version", version, "-man", "man"
    man1.install Dir["man/*.1"]
    doc.install "README.md", "CHANGELOG.md", "SECURITY.md", "LICENSE", "THIRD_PARTY_LICENSES"
    (doc/"docs").install Dir["docs/*"] - ["docs/dev"]
    (doc/"testdata").install "testdata/example"
    generate_completions_from_executable(bin/"kafsck", "completion")
  end

  test do
    assert_match "kafsck #{version}", shell_output("#{bin}/kafsck version")
    (testpath/"t-0/00000000000000000000.log").write "no batch"
    assert_match "log-torn-tail", shell_output("#{bin}/kafsck sanity-check t-0", 3)
  end
end
