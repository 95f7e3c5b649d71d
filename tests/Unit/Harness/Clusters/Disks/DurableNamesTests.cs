using CsCheck;
using Testbed.Harness.Clusters.DiskModel;

namespace Testbed.Tests.Unit.Clusters;

public sealed class DurableNamesTests
{
    private const ulong Root = 0;

    // A step picks among the entries and the directories that there are by then.
    private static readonly Gen<Step[]> Steps = Gen
        .Select(Gen.Enum<Kind>(), Gen.Int[0, 50], Gen.Int[0, 50], Gen.Char["abc"])
        .Select((kind, entry, directory, letter) => new Step(kind, entry, directory, $"{letter}")).Array[0, 60];

    private enum Kind
    {
        Create,
        MakeDirectory,
        Rename,
        Link,
        Remove,
        SyncFile,
        SyncDirectory,
    }

    [Fact]
    public void In_strict_mode_a_directory_has_exactly_the_entries_of_its_last_sync() => Steps.Sample(
        steps =>
        {
            var tree = new MemoryTree();
            var names = new DurableNames(tree, Root, isStrict: true);
            Dictionary<string, ulong> synced = [];
            foreach (var step in steps)
            {
                synced = tree.Apply(step, names) == Root ? tree.EntriesOf(Root) : synced;
            }

            Assert.Equal(synced, names.Tree().Where(entry => !entry.Key.Contains('/')).ToDictionary());
        },
        iter: 1000, threads: 1);

    [Fact]
    public void By_default_a_sync_keeps_the_names_of_what_is_synced_and_a_path_to_them() => Steps.Sample(
        steps =>
        {
            var tree = new MemoryTree();
            var names = new DurableNames(tree, Root, isStrict: false);
            foreach (var step in steps)
            {
                if (tree.Apply(step, names) is { } synced)
                {
                    var paths = names.Tree().Where(entry => entry.Value == synced).Select(entry => entry.Key);
                    Assert.Empty(tree.NamesOf(synced).Select(name => name.Text).Except(paths.Select(Path.GetFileName)));
                }
            }
        },
        iter: 1000, threads: 1);

    [Fact]
    public void By_default_no_rename_makes_a_durable_file_vanish() => Steps.Sample(
        steps =>
        {
            var tree = new MemoryTree();
            var names = new DurableNames(tree, Root, isStrict: false);
            foreach (var step in steps)
            {
                var before = names.Tree().Values;
                _ = tree.Apply(step, names);
                Assert.All(before.Except(names.Tree().Values), gone => Assert.Empty(tree.NamesOf(gone)));
            }
        },
        iter: 1000, threads: 1);

    private sealed record Step(Kind Kind, int Entry, int Directory, string Text);

    /// <summary>Directories have even numbers, and files odd ones.</summary>
    private sealed class MemoryTree : IPresentNames
    {
        private readonly Dictionary<EntryName, ulong> _entries = [];
        private ulong _last;

        public ulong? Find(EntryName name) => _entries.TryGetValue(name, out var inode) ? inode : null;

        public IReadOnlyList<EntryName> NamesOf(ulong inode) => [.. _entries.Keys.Where(name => Find(name) == inode)];

        public bool IsDirectory(ulong inode) => inode % 2 == 0;

        public Dictionary<string, ulong> EntriesOf(ulong directory) => _entries
            .Where(entry => entry.Key.Directory == directory)
            .ToDictionary(entry => entry.Key.Text, entry => entry.Value);

        public string PathOf(EntryName name) =>
            name.Directory == Root ? name.Text : $"{PathOf(NamesOf(name.Directory)[0])}/{name.Text}";

        /// <summary>Skips what a kernel would refuse. Returns the inode that the step syncs.</summary>
        public ulong? Apply(Step step, DurableNames names)
        {
            ulong[] directories = [Root, .. _entries.Values.Where(IsDirectory)];
            var target = new EntryName(directories[step.Directory % directories.Length], step.Text);
            var (source, inode) = _entries.ElementAtOrDefault(step.Entry % Math.Max(1, _entries.Count));
            var isFree = Find(target) is null;
            switch (step.Kind)
            {
                case Kind.Create or Kind.MakeDirectory when isFree:
                    _last += 2;
                    _entries[target] = step.Kind == Kind.Create ? _last + 1 : _last;
                    break;
                case Kind.Link when isFree && !IsDirectory(inode):
                    _entries[target] = inode;
                    break;
                case Kind.Rename when inode != Root && (isFree || EntriesOf(_entries[target]).Count == 0)
                    && !PathOf(target).StartsWith(PathOf(source), StringComparison.Ordinal):
                    names.BeforeRename(inode, source);
                    _entries.Remove(source);
                    _entries[target] = inode;
                    break;
                case Kind.Remove when EntriesOf(inode).Count == 0:
                    _entries.Remove(source);
                    break;
                case Kind.SyncFile when !IsDirectory(inode):
                    names.SyncFile(inode, isDataOnly: false, hasGrown: step.Text == "a");
                    return inode;
                case Kind.SyncDirectory:
                    names.SyncDirectory(target.Directory, EntriesOf(target.Directory));
                    return target.Directory;
            }

            return null;
        }
    }
}
