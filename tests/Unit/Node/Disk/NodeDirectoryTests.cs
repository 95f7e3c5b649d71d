using Testbed.Log;
using Testbed.Node;
using Testbed.Node.Disk;
using Testbed.Tests.Unit.Log;

namespace Testbed.Tests.Unit.Node;

/// <summary>Directories know whose they are.</summary>
public sealed class NodeDirectoryTests : IDisposable
{
    private const string Raft = "--id=1 --strategy=raft --nodes=a:1,b:1,c:1";
    private const string Ecc = "--id=1 --strategy=ecc --nodes=a:1,b:1,c:1,d:1,e:1 --data-elements=3";

    private readonly string _directory = Path.Combine(
        Directory.CreateTempSubdirectory("testbed-unit-").FullName, "deep", "n1");

    public void Dispose() => Directory.Delete(Path.GetFullPath(Path.Combine(_directory, "..", "..")), true);

    [Theory]
    [InlineData(Raft, "--id=1 --strategy=raft --nodes=x:7,y:7,z:7")]
    [InlineData(Raft, "--id=1 --strategy=raft --nodes=a:1,b:1,c:1,d:1,e:1 --founders=3")]
    [InlineData(Raft, Raft + " --durability=fsync --reads=lease --seed=5")]
    [InlineData(Raft + " --durability=fsync", Raft)]
    [InlineData(Raft, Raft + " --cluster=blue")]
    [InlineData(Raft + " --cluster=blue", Raft)]
    [InlineData(Raft + " --durability=memory", Raft + " --durability=memory --join")]
    [InlineData(Ecc, Ecc + " --width=fixed")]
    public void A_start_that_changes_nothing_that_was_stored_goes_on(string first, string later)
    {
        Start(first);
        Start(later);
    }

    [Theory]
    [InlineData(Raft, "--id=0 --strategy=raft --nodes=a:1,b:1,c:1")]
    [InlineData(Raft, "--id=1 --strategy=raft --nodes=a:1,b:1,c:1,d:1,e:1")]
    [InlineData(Raft, "--id=1 --strategy=raft --nodes=a:1,b:1")]
    [InlineData(Raft, Ecc)]
    [InlineData(Ecc, "--id=1 --strategy=ecc --nodes=a:1,b:1,c:1,d:1,e:1 --data-elements=2")]
    [InlineData(Ecc, "--id=1 --strategy=ecc --nodes=a:1,b:1,c:1,d:1,e:1,f:1 --data-elements=3")]
    [InlineData(Ecc, Ecc + " --durability=memory")]
    [InlineData(Ecc + " --durability=memory", Ecc)]
    [InlineData(Raft + " --cluster=blue", Raft + " --cluster=green")]
    public void A_start_that_does_not_fit_is_refused_with_both_sides_and_writes_nothing(string first, string later)
    {
        Start(first);
        var before = Content();
        Wording.Hold(Assert.Throws<DirectoryRefusedException>(() => Start(later)).Message);
        Assert.Equal(before, Content());
        Start(first);
    }

    [Fact]
    public void A_log_must_be_there_once_a_start_has_come_to_its_end_and_until_one_is_put_aside()
    {
        NodeDirectory.Open(Options(Raft)).Dispose();
        using var dir = NodeDirectory.Open(Options(Raft));
        Assert.False(dir.MustHaveLog);
        dir.Sign();
        Assert.True(dir.MustHaveLog);
        dir.Files.PutAside();
        Assert.False(dir.MustHaveLog);
    }

    [Fact]
    public void A_name_once_taken_stays()
    {
        Start(Raft);
        Start(Raft + " --cluster=blue");
        Start(Raft);
        Assert.Throws<DirectoryRefusedException>(() => Start(Raft + " --cluster=green"));
    }

    [Fact]
    public void A_directory_that_does_not_say_whose_it_is_goes_by_what_lies_there()
    {
        Directory.CreateDirectory(_directory);
        File.WriteAllText(Path.Combine(_directory, "had-a-part"), "");
        Wording.Hold(Assert.Throws<DirectoryRefusedException>(() => Start(Raft)).Message);
        Start(Raft + " --durability=memory");
        File.Delete(Path.Combine(_directory, "node.json"));
        using (var directory = new DiskLogDirectory(_directory))
        {
            WriteAheadLog.Open(directory, new LogOptions(), LogTests.Ignore).Dispose();
        }

        Wording.Hold(Assert.Throws<DirectoryRefusedException>(() => Start(Raft + " --durability=memory")).Message);
        Start(Raft);
    }

    [Theory]
    [InlineData("", "holds a damaged node.json")]
    [InlineData("{\"schema\": \"testbed.node/1\"}", "holds a damaged node.json")]
    [InlineData("[1]", "holds a damaged node.json")]
    [InlineData("{\"schema\": \"testbed.node/1\", \"node\": 0, \"strategy\": \"raft\", \"founders\": 3, "
        + "\"data_elements\": 0, \"durability\": \"os\", \"formats\": null}", "holds a damaged node.json")]
    [InlineData("{\"schema\": \"testbed.node/2\", \"nodes\": []}",
        "holds a node.json with schema 'testbed.node/2', but this program reads 'testbed.node/1'")]
    public void Who_cannot_read_whose_it_is_says_so_and_leaves_it(string text, string line)
    {
        Directory.CreateDirectory(_directory);
        File.WriteAllText(Path.Combine(_directory, "node.json"), text);
        var before = Content();
        Assert.StartsWith(line, Assert.Throws<DirectoryRefusedException>(() => Start(Raft)).Message,
            StringComparison.Ordinal);
        Assert.Equal(before, Content());
    }

    [Fact]
    public void Each_stored_format_is_checked_and_named_with_both_versions()
    {
        Start(Ecc);
        var path = Path.Combine(_directory, "node.json");
        File.WriteAllText(path, File.ReadAllText(path)
            .Replace("\"records\": 1", "\"records\": 2", StringComparison.Ordinal));
        Wording.Hold(Assert.Throws<DirectoryRefusedException>(() => Start(Ecc)).Message);
    }

    [Fact]
    public void A_file_that_an_editor_saved_with_a_mark_and_a_comment_is_read()
    {
        Start(Raft + " --cluster=blue");
        var path = Path.Combine(_directory, "node.json");
        File.WriteAllText(path, "// ours\n" + File.ReadAllText(path), new System.Text.UTF8Encoding(true));
        Start(Raft);
        Assert.Throws<DirectoryRefusedException>(() => Start(Raft + " --cluster=green"));
    }

    [Fact]
    public void Two_nodes_at_once_on_one_directory_are_refused_at_every_level()
    {
        foreach (var level in new[] { "memory", "os", "fsync" })
        {
            var options = Options($"{Raft} --durability={level}") with { DataDirectory = _directory + level };
            using var first = NodeDirectory.Open(options);
            Wording.Hold(Assert.Throws<IOException>(() => NodeDirectory.Open(options)).Message);
        }
    }

    private void Start(string options)
    {
        using var dir = NodeDirectory.Open(Options(options));
        dir.Sign();
    }

    private NodeOptions Options(string text)
    {
        var options = new NodeOptions([.. text.Split(' '), "--data=" + _directory]);
        return text.Contains("--cluster", StringComparison.Ordinal)
            ? options : options with { Cluster = null };
    }

    private string[] Content() =>
    [
        .. Directory.EnumerateFileSystemEntries(_directory).Order(StringComparer.Ordinal)
            .Select(file => $"{Path.GetFileName(file)} {File.ReadAllText(file)}"),
    ];
}
