using System.Diagnostics;
using Testbed.Results;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>Results on a small disk of their own, which another program fills for a while.</summary>
[Concurrent]
public sealed class FullDiskTests : IDisposable
{
    private readonly ResultsDirectory _results = new();

    public void Dispose() => _results.Dispose();

    [Fact]
    public async Task A_disk_that_was_full_leaves_whole_rows_and_each_of_them_once()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the disk is mounted in a namespace");

        // The namespace lasts until this process has its input closed.
        var start = new ProcessStartInfo("unshare",
        [
            Environment.IsPrivilegedProcess ? "-m" : "-Urm", "/bin/sh", "-c",
            "mount -t tmpfs -o size=1m disk \"$0\" && echo mounted && exec cat", _results.Root,
        ]) { RedirectStandardInput = true, RedirectStandardOutput = true };
        using var owner = Process.Start(start)!;
        using var input = owner.StandardInput;
        Assert.Equal("mounted", await owner.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken));
        var disk = $"/proc/{owner.Id}/root{_results.Root}";
        var path = Path.Combine(disk, "late.csv");
        var filler = Path.Combine(disk, "filler");
        using var file = new CsvAppender<LateRow>(path);

        Append(0, 10);
        Assert.ThrowsAny<IOException>(() => File.AppendAllBytes(filler, new byte[2 << 20]));
        Assert.ThrowsAny<IOException>(() => Append(10, 1000));
        File.Delete(filler);
        Append(2000, 10);
        file.Complete();

        Assert.Equal([.. Rows(0, 10), .. Rows(2000, 10)], CsvRows.Read<LateRow>(path));

        void Append(int first, int count)
        {
            Rows(first, count).ForEach(file.Append);
            file.Flush();
        }
    }

    private static List<LateRow> Rows(int first, int count) =>
        [.. Enumerable.Range(first, count).Select(time => new LateRow(time, "read", time + 1, 1))];
}
