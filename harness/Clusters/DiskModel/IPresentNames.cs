namespace Testbed.Harness.Clusters.DiskModel;

/// <summary>A directory entry, identified by the directory's inode number and the file name.</summary>
internal readonly record struct EntryName(ulong Directory, string Text);

/// <summary>The current directory tree, including unsynced changes. Files are identified by inode number.</summary>
internal interface IPresentNames
{
    /// <summary>Returns the inode that an entry refers to, or null if the entry does not exist.</summary>
    ulong? Find(EntryName name);

    bool IsDirectory(ulong inode);

    /// <summary>Returns an inode's entries: none for the root or a deleted file, several for hard links.</summary>
    IReadOnlyList<EntryName> NamesOf(ulong inode);
}
