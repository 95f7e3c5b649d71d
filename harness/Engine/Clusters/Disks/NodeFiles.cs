using System.Globalization;
using System.IO.Enumeration;
using Microsoft.Win32.SafeHandles;
using Testbed.Faults;

namespace Testbed.Harness.Clusters.Disks;

/// <summary>
/// Damages the files in a node's data directory, and nothing else. It follows no symbolic link, and it writes to no
/// file that is there, for that may have another name elsewhere: a changed copy takes its place. Throws
/// <see cref="IOException"/> and <see cref="UnauthorizedAccessException"/>.
/// </summary>
/// <param name="spared">Paths within the directory that are left alone.</param>
internal sealed class NodeFiles(string root, IEnumerable<string> spared) : IDisposable
{
    private const int BlockBytes = 1 << 20;

    // Zeros between the fields of a record count as data; a longer stretch of them is free room.
    private const int GapBytes = 64;

    private readonly string _copies = root + ".copies";
    private readonly HashSet<string> _spared = [.. spared.Select(name => Path.GetFullPath(name, root))];
    private readonly Dictionary<string, string> _copyOf = [];
    private readonly byte[] _block = new byte[BlockBytes];

    /// <summary>A pattern is for a file's path within the directory, or for its name alone.</summary>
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

    /// <summary>Damages files of a node that is down, in any form but <see cref="CorruptionForm.Older"/>.</summary>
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

    /// <summary>Copies files of a node that stands still.</summary>
    public void Keep(string? pattern) => List(pattern).ForEach(name => Copy(name).Dispose());

    /// <summary>Puts back what was kept, and removes what came since. Returns where each file differed first.</summary>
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

    /// <summary>Only root's nodes can be another user's, who has to be able to go on with its files.</summary>
    private static void GiveAs(string model, string path)
    {
        if (OperatingSystem.IsLinux() && Linux.Stat(model) is { } stat)
        {
            Linux.GiveTo(path, stat.User, stat.Group);
        }
    }

    /// <summary>Each block is in <paramref name="buffer"/> until the next is asked for.</summary>
    private static IEnumerable<(long Offset, int Bytes)> Blocks(string path, byte[] buffer)
    {
        // Sockets, pipes and devices have no length, and are never opened.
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

    /// <summary>Null where the two are equal.</summary>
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
