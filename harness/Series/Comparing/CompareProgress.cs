using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Testbed.Results;

namespace Testbed.Harness.Series.Comparing;

/// <summary>
/// Records a comparison's completed runs in a file, so that it can be resumed. The first line holds a hash of
/// everything that affects the measurements, and the first seed. Each further line names a run. The file is locked so
/// that two commands cannot resume the same comparison, and is deleted when the comparison finishes.
/// </summary>
internal sealed class CompareProgress : IDisposable
{
    public const string FileName = "progress.txt";

    private readonly FileStream _file;
    private readonly Dictionary<string, string> _runs = [];
    private readonly DiskGuard _disk = new();

    private CompareProgress(FileStream file, ulong seed) => (_file, Seed) = (file, seed);

    private string DirectoryPath => Path.GetDirectoryName(_file.Name)!;

    public ulong Seed { get; }

    public int Count => _runs.Count;

    /// <summary>Resumes the newest unfinished comparison with the same runs, or else begins a new one.</summary>
    public static CompareProgress Open(CompareOptions options, RunSeries series) =>
        ResultsException.Guard(options.Run.Output.ResultsRoot, () =>
        {
            var root = Directory.CreateDirectory(options.Run.Output.ResultsRoot).FullName;
            var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(options.Identity())));
            if (options.CanGoOn && FindUnfinished(root, hash) is { } earlier)
            {
                series.Resume(earlier.DirectoryPath);
                return earlier;
            }

            if (options.CanGoOn && Resumption.WhyNot(root, options.Cells[0][0]) is { } why)
            {
                series.View.Note(why);
            }

            var file = Locked(Path.Combine(series.DirectoryPath, FileName), FileMode.CreateNew);
            var progress = new CompareProgress(file, options.Run.Seed);
            progress.Write($"{hash} {progress.Seed}");
            return progress;
        });

    /// <summary>Returns the directory of a completed run, or null if that run is still missing.</summary>
    public string? Find(int cell, int side, int round) => _runs.GetValueOrDefault($"{cell},{side},{round}");

    public void Add(int cell, int side, int round, string directory)
    {
        _runs[$"{cell},{side},{round}"] = directory;

        // Write the newline first, so that a torn line cannot corrupt the next one.
        Write($"\n{cell},{side},{round} {Path.GetFileName(directory)}");
    }

    /// <summary>Deletes the progress file, so that the same command starts a new comparison.</summary>
    public void Finish()
    {
        _file.Dispose();
        _disk.Try(() => File.Delete(_file.Name));
    }

    public void Dispose()
    {
        _file.Dispose();
        if (Count == 0)
        {
            Finish();
        }
    }

    private static FileStream Locked(string path, FileMode mode) =>
        new(path, mode, FileAccess.ReadWrite, FileShare.None, bufferSize: 0);

    private static CompareProgress? FindUnfinished(string root, string hash) =>
        Directory.EnumerateDirectories(root, "compare-*")
            .OrderDescending(StringComparer.Ordinal)
            .Select(directory => new DiskGuard().Try(() => Earlier(Path.Combine(directory, FileName), hash)))
            .FirstOrDefault(found => found is not null);

    private static CompareProgress? Earlier(string path, string hash)
    {
        if (!File.Exists(path))
        {
            return null;
        }

        var file = Locked(path, FileMode.Open);
        using var reader = new StreamReader(file, leaveOpen: true);
        string[][] lines = [.. reader.ReadToEnd().Split('\n').Select(line => line.Trim().Split(' '))];
        if (lines[0] is not [var known, var number] || known != hash
            || !ulong.TryParse(number, CultureInfo.InvariantCulture, out var seed))
        {
            file.Dispose();
            return null;
        }

        var progress = new CompareProgress(file, seed);
        foreach (var line in lines.Skip(1).Where(line => line.Length == 2))
        {
            var run = Path.Combine(Path.GetDirectoryName(progress.DirectoryPath)!, line[1]);
            if (File.Exists(Path.Combine(run, "summary.json")))
            {
                progress._runs[line[0]] = run;
            }
        }

        return progress;
    }

    private void Write(string text) => _disk.Try(() => _file.Write(Encoding.UTF8.GetBytes(text)));
}
