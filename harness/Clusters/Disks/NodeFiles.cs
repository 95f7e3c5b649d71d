using System.Globalization;
using System.IO.Enumeration;
using Microsoft.Win32.SafeHandles;
using Testbed.Faults;
using Testbed.Harness.Machine;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>
/// Corrupts files in a node's data directory without affecting anything outside it. Never follows symbolic links. A
/// file may have hard links elsewhere, so it is replaced with a modified copy instead of being changed in place. Throws
/// <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/> on failure.
/// </summary>
/// <param name="spared">The paths in the data directory that must not be corrupted.</param>
internal sealed class NodeFiles(string root, IEnumerable<string> spared) : IDisposable
{
    private const int BlockBytes = 1 << 20;

    // The minimum number of consecutive zero bytes that is treated as free space. Shorter runs, such as padding between
    // record fields, are treated as data.
    private const int GapBytes = 64;

    private readonly string _copies = root + ".copies";
    private readonly HashSet<string> _spared = [.. spared.Select(name => Path.GetFullPath(name, root))];
    private readonly Dictionary<string, string> _copyOf = [];
    private readonly byte[] _block = new byte[BlockBytes];

    /// <summary>Lists the files whose relative path or file name matches the pattern.</summary>
    public List<string> List(string? pattern)
    {
        RequireNoLink(root);
        var options = new EnumerationOptions
        {
            RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint, IgnoreInaccessible = false,
        };
        return [.. Directory.EnumerateFiles(root, "*", options).Where(path => !_spared.Contains(path))
            .Select(path => Path.GetRelativePath(root, path).Replace(Path.DirectorySeparatorChar, '/'))
            .Where(name => Matches(name) || Matches(Path.GetFileName(name))).Order(StringComparer.Ordinal)];

        bool Matches(string name) => FileSystemName.MatchesSimpleExpression(pattern ?? "*", name, ignoreCase: false);
    }

    /// <summary>
    /// Corrupts the files of a stopped node. Supports every corruption type except <see cref="CorruptionForm.Older"/>.
    /// </summary>
    public IReadOnlyList<FileDamage> Damage(Corruption how, FaultRandom random)
    {
        var chosen = how.Choose(List(how.Files).Select(Scan), random);
        foreach (var damages in chosen.GroupBy(damage => damage.File))
        {
            if (how.Form == CorruptionForm.Remove)
            {
                File.Delete(PathOf(damages.Key));
                continue;
            }

            using (var copy = Copy(damages.Key))
            {
                foreach (var damage in damages.Where(_ => how.Form == CorruptionForm.Bits))
                {
                    _ = RandomAccess.Read(copy, _block.AsSpan(0, 1), damage.Offset);
                    RandomAccess.Write(copy, [(byte)(_block[0] ^ (1 << damage.Bit))], damage.Offset);
                }

                if (how.Form != CorruptionForm.Bits)
                {
                    RandomAccess.SetLength(copy, damages.First().Offset);
                }
            }

            PutInPlace(damages.Key);
        }

        return chosen;
    }

    /// <summary>Saves copies of the matching files. The node must be paused.</summary>
    public void Keep(string? pattern) => List(pattern).ForEach(name => Copy(name).Dispose());

    /// <summary>
    /// Restores the saved copies and deletes newer files. Returns the first differing offset of each changed file.
    /// </summary>
    public IReadOnlyList<FileDamage> PutBack(string? pattern)
    {
        var present = List(pattern);
        List<FileDamage> changed = [.. present.Except(_copyOf.Keys).Select(name => new FileDamage(name, 0))];
        changed.ForEach(newer => File.Delete(PathOf(newer.File)));
        foreach (var (name, copy) in _copyOf)
        {
            if ((present.Contains(name) ? FirstDifference(PathOf(name), copy) : 0) is { } offset)
            {
                PutInPlace(name);
                changed.Add(new FileDamage(name, offset));
            }
        }

        return changed;
    }

    public void Dispose()
    {
        if (Directory.Exists(_copies))
        {
            Directory.Delete(_copies, recursive: true);
        }
    }

    public static void RequireNoLink(string directory)
    {
        if (new FileInfo(directory).LinkTarget is not null)
        {
            throw new IOException($"{directory} is a symbolic link, which the harness does not follow");
        }
    }

    /// <summary>
    /// Copies the owner of <c>model</c> to <c>path</c>, so that the node can still access the file when the harness
    /// runs as root and the node runs as another user.
    /// </summary>
    private static void GiveAs(string model, string path)
    {
        if (OperatingSystem.IsLinux() && Linux.Stat(model) is { } stat)
        {
            Linux.GiveTo(path, stat.User, stat.Group);
        }
    }

    /// <summary>Reads a file block by block. Each block overwrites <paramref name="buffer"/>.</summary>
    private static IEnumerable<(long Offset, int Bytes)> Blocks(string path, byte[] buffer)
    {
        // Sockets, pipes and devices report a length of 0, so they are never opened.
        using var file = new FileInfo(path).Length == 0 ? null
            : OperatingSystem.IsLinux() ? Linux.Open(path) : File.OpenHandle(path, share: FileShare.ReadWrite);
        for (var offset = 0L; file is not null && RandomAccess.Read(file, buffer, offset) is > 0 and var bytes;
            offset += bytes)
        {
            yield return (offset, bytes);
        }
    }

    private string PathOf(string name) => Path.Combine(root, name);

    private DataFile Scan(string name)
    {
        List<(long From, long To)> data = [];
        ReadOnlySpan<byte> gap = new byte[GapBytes];
        foreach (var (offset, bytes) in Blocks(PathOf(name), _block))
        {
            for (var at = 0; _block.AsSpan(at..bytes).IndexOfAnyExcept((byte)0) is >= 0 and var zeros;)
            {
                var rest = _block.AsSpan((at + zeros)..bytes);
                var length = (rest.IndexOf(gap) is >= 0 and var end ? rest[..end] : rest).TrimEnd((byte)0).Length;
                at += zeros + length;
                data.Add((offset + at - length, offset + at));
            }
        }

        return new DataFile(name, data);
    }

    private SafeFileHandle Copy(string name)
    {
        var (original, path) = (new FileInfo(PathOf(name)), Path.Combine(
            Directory.CreateDirectory(_copies).FullName, _copyOf.Count.ToString(CultureInfo.InvariantCulture)));
        var copy = File.OpenHandle(_copyOf[name] = path, FileMode.CreateNew, FileAccess.ReadWrite);
        foreach (var (offset, bytes) in Blocks(original.FullName, _block))
        {
            RandomAccess.Write(copy, _block.AsSpan(0, bytes).TrimEnd((byte)0), offset);
        }

        RandomAccess.SetLength(copy, original.Length);
        GiveAs(original.FullName, path);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(copy, original.UnixFileMode);
        }

        return copy;
    }

    private void PutInPlace(string name)
    {
        var directory = root;
        foreach (var part in name.Split('/').SkipLast(1))
        {
            RequireNoLink(directory = Path.Combine(directory, part));
            if (!Directory.Exists(directory))
            {
                GiveAs(_copyOf[name], Directory.CreateDirectory(directory).FullName);
            }
        }

        File.Move(_copyOf[name], PathOf(name), overwrite: true);
    }

    /// <summary>Returns the first offset at which two files differ, or null if they are equal.</summary>
    private long? FirstDifference(string path, string copy)
    {
        var other = new byte[BlockBytes];
        foreach (var (one, two) in Blocks(path, _block).Zip(Blocks(copy, other)))
        {
            if (_block.AsSpan(0, one.Bytes).CommonPrefixLength(other.AsSpan(0, two.Bytes)) is var same
                && same < Math.Max(one.Bytes, two.Bytes))
            {
                return one.Offset + same;
            }
        }

        var (now, then) = (new FileInfo(path).Length, new FileInfo(copy).Length);
        return now == then ? null : Math.Min(now, then);
    }
}
