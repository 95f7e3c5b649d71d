using Testbed.Harness.Series.Hunting;
using Testbed.Harness.Stores.External;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Hunting;

public sealed class StoreFilesTests : IDisposable
{
    private readonly ScratchDirectory _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public void The_files_that_a_description_names_go_along_and_secrets_and_paths_do_not()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "the description has paths of Unix");
        var (far, own) = (Write("far away/node.conf", "size 3"), Write("mine/bin/server.sh", "exec server"));
        Write("mine/client.py", "print()");
        Write("mine/lib/helper.py", "pass");
        Write("mine/unnamed.txt", "notes");
        Write("mine/client.pem", "-----BEGIN PRIVATE KEY-----");
        Write("mine/login.conf", "user me hunter22");
        Write("mine/word.txt", "opensesame");
        var path = Write("mine/mine.json", $$"""
            { "promises": "linearizable",
              "start": { "program": "{{own}}", "arguments": ["{{far}}", "--lib={here}/lib", "--cert", "{here}/client.pem",
                "--password", "hunter22", "login.conf", "--password-file", "word.txt", "/dev/null"] },
              "client": { "kind": "exec", "program": "python3", "arguments": ["client.py"] } }
            """);
        var to = Path.Combine(_scratch.FullPath, "finding");
        var files = new StoreFiles(to, SystemFile.Load(path));

        var text = File.ReadAllText(Path.Combine(to, files.AddDescription()));

        Assert.Equal(
            ["bin/server.sh", "client.py", "lib/helper.py", "mine.json", "other/node.conf"],
            Directory.GetFiles(to, "*", SearchOption.AllDirectories).Select(file => Path.GetRelativePath(to, file))
                .Order(StringComparer.Ordinal));
        Assert.Equal(["store/client.pem", "store/login.conf", "store/word.txt"], files.LeftOut.Select(each => each.Split(' ')[0]));
        Assert.DoesNotContain(_scratch.FullPath, text, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter22", text, StringComparison.Ordinal);
        Assert.Contains("\"{here}/other/node.conf\"", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("opened /srv/my runs/r1/data/n0/log", "opened .../data/n0/log")]
    [InlineData("at /var/tmp/someone/n0/wal.go:12", "at .../wal.go:12")]
    [InlineData("GET http://127.0.0.1:80/v3/kv/range by /usr/bin/curl", "GET http://127.0.0.1:80/v3/kv/range by /usr/bin/curl")]
    public void Logs_lose_the_paths_of_the_machine_and_nothing_else(string line, string left)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "these are paths of Unix");
        Assert.Equal(left, FindingDirectory.WithoutPaths(line, ["/srv/my runs/r1"]));
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(_scratch.FullPath, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }
}
