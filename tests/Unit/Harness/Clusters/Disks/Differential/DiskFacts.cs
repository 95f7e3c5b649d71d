using Testbed.Harness.Machine;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>One thing that a power failure can keep or lose. Files and directories have numbers.</summary>
internal abstract record DiskFact(int File);

/// <summary>Its value is the file that has this name in the directory.</summary>
internal sealed record EntryFact(int File, string Name) : DiskFact(File);

/// <summary>Its value is the byte that fills the block.</summary>
internal sealed record BlockFact(int File, int Block) : DiskFact(File);

/// <summary>Its value is the number of blocks.</summary>
internal sealed record LengthFact(int File) : DiskFact(File);

/// <summary>A directory tree, in a form that is the same on any file system. What is absent has value 0.</summary>
internal sealed class DiskFacts
{
    public const int Root = 0;
    public const int BlockBytes = 4096;

    // A file has its number in its mode, which it gets in the same step as its inode.
    private const int NumberInMode = 0x3F;

    private Dictionary<DiskFact, int> _values = [];

    public IEnumerable<DiskFact> Present => _values.Keys.Where(fact => this[fact] != 0);

    public IEnumerable<EntryFact> Entries => Present.OfType<EntryFact>();

    public int this[DiskFact fact]
    {
        get => _values.GetValueOrDefault(fact);
        set => _values[fact] = value;
    }

    public static DiskFacts Read(string directory)
    {
        var facts = new DiskFacts();
        facts.ReadDirectory(directory, Root);
        return facts;
    }

    public bool Has(int file) => file == Root || Entries.Any(entry => this[entry] == file);

    public DiskFacts Copy() => new() { _values = new(_values) };

    private void ReadDirectory(string directory, int number)
    {
        foreach (var path in Directory.GetFileSystemEntries(directory))
        {
            var stat = Linux.Stat(path)!.Value;
            var file = stat.Mode & NumberInMode;
            this[new EntryFact(number, Path.GetFileName(path))] = file;
            if (stat.Kind == FileKind.Directory)
            {
                ReadDirectory(path, file);
                continue;
            }

            foreach (var (block, bytes) in File.ReadAllBytes(path).Chunk(BlockBytes).Index())
            {
                Assert.Equal(BlockBytes, bytes.AsSpan().Count(bytes[0]));
                this[new BlockFact(file, block)] = bytes[0];
                this[new LengthFact(file)] = block + 1;
            }
        }
    }
}
