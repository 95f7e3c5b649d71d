using System.Diagnostics;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>A random program of file operations in Python, with the state that it leaves after each step.</summary>
internal sealed class FileProgram
{
    private const string Prelude = """
        import mmap
        from posix import *
        umask(0)
        B = 4096
        def on(path, flags, call): f = open(path, flags); call(f); close(f)
        def create(path, number): close(open(path, O_CREAT | O_EXCL, 0o600 | number))
        def put(path, block, byte, flags=0): on(path, O_RDWR | flags, lambda f: pwrite(f, bytes([byte]) * B, block * B))
        def poke(path, block, byte, syncs):
            f = open(path, O_RDWR); m = mmap.mmap(f, 0); m[block * B:block * B + B] = bytes([byte]) * B
            if syncs: m.flush()
            m.close(); close(f)

        """;

    private static readonly Lazy<string> Interpreter = new(FindInterpreter);

    private readonly Random _random;
    private readonly DiskFacts _now = new();
    private readonly HashSet<int> _directories = [DiskFacts.Root];
    private readonly List<string> _steps = [];
    private readonly List<DiskFacts> _states = [];
    private readonly List<(int State, Func<DiskFact, bool> Covers)> _syncs = [];
    private int _lastNumber = 3;
    private int _lastUsed;

    public FileProgram(int seed)
    {
        _random = new Random(seed);
        _directories.Add(1);
        _now[new EntryFact(DiskFacts.Root, "d1")] = 1;
        _now[new EntryFact(DiskFacts.Root, "a")] = 2;
        _now[new EntryFact(1, "a")] = 3;
        Fill(2, 0, 99);
        _states.Add(_now.Copy());

        Action[] operations =
        [
            Create, Create, MakeDirectory, RemoveDirectory, RenameDirectory, Rename, Rename, Rename, Link, Remove,
            Write, Write, Write, WriteThrough, WriteMapped, Truncate, Publish, Sync, Sync, Sync, SyncDirectory,
        ];
        var length = _random.Next(4, 25);
        while (_steps.Count < length)
        {
            Pick(operations)();
        }
    }

    /// <summary>Makes the files that every program begins with.</summary>
    public static string[] Preparation =>
        Python("mkdir('d1', 0o701); create('a', 2); create('d1/a', 3); put('a', 0, 99)");

    public string[] Command => Python(ToString());

    /// <summary>The first is the state that <see cref="Preparation"/> makes.</summary>
    public IReadOnlyList<DiskFacts> States => _states;

    private int NextByte => _steps.Count + 1;

    private List<EntryFact> Files => [.. _now.Entries.Where(entry => !_directories.Contains(_now[entry]))];

    public static void Run(string[] command, string directory, Func<ProcessStartInfo, Process?> start)
    {
        using var process = start(new ProcessStartInfo(command[0], command[1..])
        {
            WorkingDirectory = directory, RedirectStandardError = true,
        })!;
        var errors = process.StandardError.ReadToEnd();
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, errors + string.Join(' ', command));
    }

    /// <summary>The earliest state that POSIX lets this fact go back to.</summary>
    public int SyncedAt(DiskFact fact) => _syncs.FindLast(sync => sync.Covers(fact)).State;

    public override string ToString() => string.Join("; ", _steps);

    private static string[] Python(string script) => [Interpreter.Value, "-S", "-c", Prelude + script];

    /// <summary>The PATH may have a version manager's script, which takes longer than a whole program.</summary>
    private static string FindInterpreter()
    {
        string[] question = ["-c", "import sys; print(sys.executable)"];
        using var python = Process.Start(
            new ProcessStartInfo(Installed.Program("python3"), question) { RedirectStandardOutput = true })!;
        return python.StandardOutput.ReadToEnd().Trim();
    }

    private void Create() => Create(AnyName());

    private void Create(EntryFact entry)
    {
        if (_now[entry] == 0)
        {
            _lastUsed = ++_lastNumber;
            _now[entry] = _lastUsed;
            Add($"create('{PathOf(entry)}', {_lastUsed})");
        }
    }

    private void MakeDirectory()
    {
        var entry = new EntryFact(AnyDirectory(), $"d{++_lastNumber}");
        _now[entry] = _lastNumber;
        _directories.Add(_lastNumber);
        Add($"mkdir('{PathOf(entry)}', 0o700 | {_lastNumber})");
    }

    private void RemoveDirectory()
    {
        var directory = AnyDirectory();
        if (directory != DiskFacts.Root && _now.Entries.All(entry => entry.File != directory))
        {
            var entry = NameOf(directory);
            _now[entry] = 0;
            _directories.Remove(directory);
            Add($"rmdir('{PathOf(entry)}')");
        }
    }

    private void RenameDirectory()
    {
        var directory = AnyDirectory();
        var target = new EntryFact(AnyDirectory(), $"e{NextByte}");
        if (!PathOf(target).StartsWith(PathOf(directory), StringComparison.Ordinal))
        {
            Move(NameOf(directory), target);
        }
    }

    private void Rename() => Move(AnyFile(), AnyName());

    private void Move(EntryFact source, EntryFact target)
    {
        if (_now[source] != _now[target])
        {
            _now[target] = _now[source];
            _now[source] = 0;
            Add($"rename('{PathOf(source)}', '{PathOf(target)}')");
        }
    }

    /// <summary>The usual way to replace a file, which single random steps would seldom make.</summary>
    private void Publish()
    {
        var target = AnyName();
        var temporary = target with { Name = $"t{NextByte}" };
        Create(temporary);
        _ = Put(temporary, "0");
        Sync(temporary, Pick(["fsync", "fdatasync"]));
        Move(temporary, target);
    }

    private void Link()
    {
        var source = AnyFile();
        var target = AnyName();
        if (_now[target] == 0)
        {
            _now[target] = _now[source];
            Add($"link('{PathOf(source)}', '{PathOf(target)}')");
        }
    }

    private void Remove()
    {
        if (Files.Count > 1)
        {
            var entry = AnyFile();
            _now[entry] = 0;
            Add($"unlink('{PathOf(entry)}')");
        }
    }

    private void Write() => _ = Put(AnyFile(), "0");

    private void WriteThrough()
    {
        var block = Put(AnyFile(), Pick(["O_DSYNC", "O_SYNC"]));
        NoteSync(fact => fact == block);
    }

    private BlockFact Put(EntryFact entry, string flags)
    {
        var block = _random.Next(_now[new LengthFact(_now[entry])] + 2);
        Fill(_now[entry], block, NextByte);
        Add($"put('{PathOf(entry)}', {block}, {NextByte}, {flags})");
        return new BlockFact(_now[entry], block);
    }

    private void WriteMapped()
    {
        var entry = AnyFile();
        var file = _now[entry];
        if (_now[new LengthFact(file)] is > 0 and var length)
        {
            var block = _random.Next(length);
            var syncs = Pick([true, false]);
            Fill(file, block, NextByte);
            Add($"poke('{PathOf(entry)}', {block}, {NextByte}, {syncs})");
            NoteSync(fact => syncs && fact is BlockFact && fact.File == file);
        }
    }

    private void Truncate()
    {
        var entry = AnyFile();
        var file = _now[entry];
        var length = _random.Next(5);
        for (var block = length; block < _now[new LengthFact(file)]; block++)
        {
            _now[new BlockFact(file, block)] = 0;
        }

        _now[new LengthFact(file)] = length;
        Add($"truncate('{PathOf(entry)}', {length} * B)");
    }

    private void Sync() => Sync(AnyFile(), Pick(["fsync", "fdatasync"]));

    private void Sync(EntryFact entry, string call)
    {
        var file = _now[entry];
        Add($"on('{PathOf(entry)}', 0, {call})");
        NoteSync(fact => fact.File == file);
    }

    private void SyncDirectory()
    {
        var directory = AnyDirectory();
        Add($"on('{PathOf(directory)}.', 0, fsync)");
        NoteSync(fact => fact.File == directory);
    }

    private void Fill(int file, int block, int value)
    {
        _now[new BlockFact(file, block)] = value;
        _now[new LengthFact(file)] = Math.Max(_now[new LengthFact(file)], block + 1);
    }

    private void Add(string step)
    {
        _steps.Add(step);
        _states.Add(_now.Copy());
    }

    private void NoteSync(Func<DiskFact, bool> covers) => _syncs.Add((_steps.Count, covers));

    /// <summary>Often the same as before, since stores write, sync and rename one file in a row.</summary>
    private EntryFact AnyFile()
    {
        var entry = _now.Has(_lastUsed) && _lastUsed != 0 && Pick([true, false]) ? NameOf(_lastUsed) : Pick(Files);
        _lastUsed = _now[entry];
        return entry;
    }

    private int AnyDirectory() => Pick([DiskFacts.Root, .. _directories.Order()]);

    private EntryFact AnyName() => new(AnyDirectory(), Pick(["a", "b", "c", "f"]));

    private T Pick<T>(IReadOnlyList<T> choices) => choices[_random.Next(choices.Count)];

    private EntryFact NameOf(int file) => _now.Entries.First(entry => _now[entry] == file);

    private string PathOf(EntryFact entry) => PathOf(entry.File) + entry.Name;

    private string PathOf(int directory) => directory == DiskFacts.Root ? "" : PathOf(NameOf(directory)) + '/';
}
