using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Testbed.Harness.Machine;
using Testbed.Results;
using static System.FormattableString;

namespace Testbed.Harness.Series.Gate;

/// <summary>
/// Records the files and images that a side of a gate may run, so that the gate notices if another build replaces one
/// of them. Copying them instead would break programs that find their libraries by their real path.
/// </summary>
internal sealed partial class ProgramFiles
{
    /// <summary>The limit of files, since a link may lead to a whole toolchain. The nearest come first.</summary>
    private const int MaxFiles = 200_000;

    private const int MaxScriptBytes = 1 << 20;

    private readonly OrderedDictionary<string, string?> _stamps = [];
    private string? _engine;
    private string[] _images = [];

    /// <summary>Returns the SHA-256 of a program, or null if it cannot be read.</summary>
    public static string? DigestOf(string program) => new DiskGuard().Try(() =>
    {
        // The launcher of a .NET program is the same in every build, so the libraries beside it count too.
        var real = Resolve(program).FullName;
        var isLauncher = File.Exists(real + ".dll") || File.Exists(Path.ChangeExtension(real, ".dll"));
        string[] libraries = isLauncher ? Directory.GetFiles(Path.GetDirectoryName(real)!, "*.dll") : [];
        using var hash = SHA256.Create();
        using (var sink = new CryptoStream(Stream.Null, hash, CryptoStreamMode.Write))
        {
            foreach (var file in libraries.Order(StringComparer.Ordinal).Prepend(real))
            {
                using var content = File.OpenRead(file);
                content.CopyTo(sink);
            }
        }

        return "sha256:" + Convert.ToHexStringLower(hash.Hash!);
    });

    /// <summary>Records a program, its libraries, its checkout, and what it names if it is a script.</summary>
    /// <param name="checkout">The directory in which the program was built, or null if it was given.</param>
    public static async Task<ProgramFiles> RecordAsync(string program, string? checkout, CancellationToken cancel)
    {
        var files = new ProgramFiles();
        var words = new DiskGuard().Try(() => WordsOfScript(program)) ?? [];
        var listing = OperatingSystem.IsLinux() ? await ProgramRun.TryRunAsync(["ldd", program], cancel) : null;
        var libraries = Word().Matches(listing ?? "").Select(word => word.Value);
        List<string> named = [program, .. words.Concat(libraries).Where(IsOrdinaryPath)];
        foreach (var path in named.Where(File.Exists))
        {
            files._stamps[path] = StampOf(path);
        }

        if (checkout is not null)
        {
            // A program may load whatever lies beside it, or beside the files that it names.
            var places = named.Select(path => Directory.Exists(path) ? path : Resolve(path).DirectoryName!)
                .Prepend(Path.GetDirectoryName(program)!);
            files.Walk(checkout, places.Where(MayHoldBuild).Distinct());
        }

        files._engine = words.FirstOrDefault(word => Path.GetFileName(word) is "docker" or "podman");
        files._images = Array.FindAll(await files.ListImagesAsync(cancel),
            image => words.Any(word => NameOf(image) == word || NameOf(image) == word + ":latest"));
        return files;
    }

    /// <summary>Returns the first recorded file or image that has changed since, or null if none has.</summary>
    public async Task<string?> FindReplacedAsync(CancellationToken cancel)
    {
        if (_stamps.Keys.FirstOrDefault(path => StampOf(path) != _stamps[path]) is { } file)
        {
            return file;
        }

        var gone = _images.Except(await ListImagesAsync(cancel));
        return gone.Select(image => $"the image {NameOf(image)}").FirstOrDefault();
    }

    private static string NameOf(string image) => image.Split(' ')[0];

    // The runtime resolves ".." in a link's target by its text, which is wrong below a link to a directory.
    private static FileInfo Resolve(string path) => new(OperatingSystem.IsLinux() ? Linux.RealPath(path)
        : File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path);

    private static string? StampOf(string path) => new DiskGuard().Try(() =>
    {
        var file = Resolve(path);
        return Invariant($"{file.FullName} {file.Length} {file.LastWriteTimeUtc.Ticks}");
    });

    private static bool IsOrdinaryPath(string word) =>
        word.Split('/') is ["", not ("dev" or "proc" or "sys"), ..] && Path.Exists(word);

    /// <summary>Returns false for a directory that belongs to the system, or in which other programs write.</summary>
    private static bool MayHoldBuild(string directory) =>
        directory.Split('/', StringSplitOptions.RemoveEmptyEntries) is [not ("usr" or "lib" or "etc" or "var" or "run"), _, ..];

    private static string[] WordsOfScript(string program)
    {
        var text = Resolve(program).Length <= MaxScriptBytes ? File.ReadAllText(program) : "";
        var isScript = text.StartsWith("#!", StringComparison.Ordinal);

        // A default such as ${IMAGE:-store:dev} is a word of its own.
        return isScript ? [.. Word().Matches(text.Replace(":-", " ", StringComparison.Ordinal)).Select(word => word.Value)] : [];
    }

    [GeneratedRegex(@"[\w./:@+-]+")]
    private static partial Regex Word();

    /// <summary>Records the files below some directories, and follows links to other directories once.</summary>
    private void Walk(string checkout, IEnumerable<string> others)
    {
        HashSet<string> linked = [.. others.Where(IsApart)];
        Queue<string> directories = new([checkout, .. linked]);
        var disk = new DiskGuard();
        while (_stamps.Count < MaxFiles && directories.TryDequeue(out var directory))
        {
            foreach (var entry in disk.Try(() => new DirectoryInfo(directory).GetFileSystemInfos()) ?? [])
            {
                if (entry is FileInfo)
                {
                    _stamps[entry.FullName] = StampOf(entry.FullName);
                }
                else if (disk.Try(() => IsEntered(entry)))
                {
                    directories.Enqueue(entry.FullName);
                }
            }
        }

        bool IsEntered(FileSystemInfo entry)
        {
            if (entry.LinkTarget is null)
            {
                // Build tools keep their locks and logs in hidden directories, and their daemons go on writing there.
                return !entry.Name.StartsWith('.');
            }

            var path = Path.TrimEndingDirectorySeparator(Resolve(entry.FullName).FullName);
            return IsApart(path) && linked.Add(path);
        }

        bool IsApart(string path) => Path.GetRelativePath(path, checkout).StartsWith("..", StringComparison.Ordinal);
    }

    /// <summary>Lists the images as "NAME:TAG ID", or nothing if the program names no container engine.</summary>
    private async Task<string[]> ListImagesAsync(CancellationToken cancel)
    {
        var listing = _engine is null ? null
            : await ProgramRun.TryRunAsync([_engine, "images", "--format", "{{.Repository}}:{{.Tag}} {{.ID}}"], cancel);
        return listing?.Split('\n', StringSplitOptions.TrimEntries) ?? [];
    }
}
