using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using Testbed.Client;
using Testbed.Operations;

namespace Testbed.Tests.EndToEnd.Nodes;

/// <summary>
/// What earlier versions stored, on nodes of this one. The directories in <c>Stored</c> were left by node
/// programs of the commit in their name: three nodes at level os, of ecc with k = 2, stopped by SIGTERM. Each
/// was written until its log had been released up to a checkpoint, and a little more: <see cref="Expected"/>.
/// </summary>
[Concurrent]
public sealed class StoredDataTests : IDisposable
{
    private readonly ScratchDirectory _directory = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("raft", "2abd54a")]
    [InlineData("ecc", "2abd54a")]
    [InlineData("raft", "b8afb92")]
    [InlineData("ecc", "b8afb92")]
    public async Task Released_directories_open_whole_and_from_then_on_refuse_another_cluster(
        string strategy, string commit)
    {
        Unpack($"{strategy}-{commit}.tar.gz");
        var addresses = StartedNode.FreeAddresses(3);
        var nodes = Enumerable.Range(0, 3).Select(id => Launch(strategy, addresses, id)).ToArray();
        try
        {
            await Task.WhenAll(nodes.Select(node => node.ServingAsync()));
            Assert.Empty(Directory.GetDirectories(_directory.Path, "damaged-*", SearchOption.AllDirectories));
            await using var client = KvClients.Connect(new KvClientOptions
            {
                Strategy = strategy, Nodes = addresses, DataElements = 2, Seed = 7,
            });
            var scan = await client.ScanAsync("a"u8.ToArray(), 100, NodeTests.Long);
            Assert.Equal(Expected(), scan.Entries!.Select(entry =>
                $"{Encoding.ASCII.GetString(entry.Key.Span)}={Encoding.ASCII.GetString(entry.Value.Span)}"));
            foreach (var pair in Expected().Select(pair => pair.Split('=')))
            {
                var get = await client.GetAsync(Encoding.ASCII.GetBytes(pair[0]), NodeTests.Long);
                Assert.Equal(pair[1], Encoding.ASCII.GetString(get.Value.Span));
            }

            Assert.Equal(Outcome.NotFound,
                (await client.GetAsync("key05"u8.ToArray(), NodeTests.Long)).Outcome);
            Assert.Equal(Outcome.Ok,
                (await client.PutAsync("key05"u8.ToArray(), "new"u8.ToArray(), NodeTests.Long)).Outcome);
        }
        finally
        {
            foreach (var node in nodes)
            {
                await node.DisposeAsync();
            }
        }

        string[] four = [.. addresses, .. StartedNode.FreeAddresses(1)];
        await RefusedAsync("n0", Launch(strategy, addresses, 1, directory: 0));
        await RefusedAsync("n0", Launch(strategy, four, 0));
        await RefusedAsync("n0", Launch(strategy, addresses, 0, 0, "--durability", "memory"));
        await using var again = Launch(strategy, addresses, 0, 0, "--durability", "fsync");
        await again.ServingAsync();
    }

    [Theory]
    [InlineData("ecc", "raft", "is not a Raft record")]
    [InlineData("raft", "ecc", "is not an ECC record")]
    [InlineData("raft", "raft", "its cluster was not founded by 4 nodes")]
    [InlineData("ecc", "ecc", "it was not written by a cluster of 4 nodes")]
    public async Task A_released_directory_is_not_taken_by_a_node_that_its_log_contradicts(
        string stored, string strategy, string reason)
    {
        Unpack($"{stored}-2abd54a.tar.gz");
        var before = Content(0);
        await using var node = Launch(strategy, StartedNode.FreeAddresses(4), 0);
        Assert.Equal(74, await node.ExitAsync());
        Assert.Contains(reason, Line(node), StringComparison.Ordinal);
        Assert.Equal(before, Content(0));
    }

    [Theory]
    [InlineData]
    [InlineData("--refuse-damaged-log")]
    public async Task The_log_of_a_version_that_was_never_released_is_left_as_it_is(params string[] more)
    {
        Unpack("raft-48f5ae7.tar.gz");
        var before = Content(0);
        await using var node = Launch("raft", StartedNode.FreeAddresses(3), 0, 0, more);
        Assert.Equal(74, await node.ExitAsync());
        Assert.Equal(
            $"testbed-node: data directory {_directory.Of(0)}: log file 0000000001.wal has format 2, this program "
            + "reads format 3; nothing was changed: start the version of testbed-node that wrote it, or use "
            + "another --data directory", Line(node));
        Assert.Equal(before, Content(0));
    }

    /// <summary>
    /// 40 keys were written, every fifth deleted; after the checkpoint every third of the others was written
    /// again and key01, key11, ... deleted. The value that made the logs long was replaced by a word.
    /// </summary>
    private static IEnumerable<string> Expected() => Enumerable.Range(0, 40)
        .Where(i => i % 5 != 0 && i % 10 != 1)
        .Select(i => $"key{i:00}={(i % 3 == 0 ? "second" : "first")} {i}")
        .Append("large=shrunk");

    private static async Task RefusedAsync(string holds, StartedNode started)
    {
        await using var node = started;
        Assert.Equal(74, await node.ExitAsync());
        Assert.Contains($" holds {holds} of ", Line(node), StringComparison.Ordinal);
    }

    private static string Line(StartedNode node) => Assert.Single(node.Errors.Split('\n',
        StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));

    private StartedNode Launch(
        string strategy, string[] addresses, int id, int? directory = null, params string[] more) =>
        StartedNode.Launch(addresses[id],
        [
            "--id", $"{id}", "--strategy", strategy, "--nodes", string.Join(',', addresses),
            "--data-elements", "2", "--data", _directory.Of(directory ?? id), "--exit-with-parent", .. more,
        ]);

    private void Unpack(string name)
    {
        using var packed = typeof(StoredDataTests).Assembly.GetManifestResourceStream(name)!;
        using var tar = new GZipStream(packed, CompressionMode.Decompress);
        TarFile.ExtractToDirectory(tar, _directory.Path, overwriteFiles: false);
    }

    // But for the file that keeps others out, which is empty.
    private string[] Content(int node) =>
    [
        .. Directory.EnumerateFileSystemEntries(_directory.Of(node)).Order(StringComparer.Ordinal)
            .Where(file => Path.GetFileName(file) != "lock")
            .Select(file => $"{Path.GetFileName(file)} "
                + Convert.ToHexString(System.Security.Cryptography.SHA256.HashData(File.ReadAllBytes(file)))),
    ];
}
