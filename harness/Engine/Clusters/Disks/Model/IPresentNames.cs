namespace Testbed.Harness.Clusters.Disks.Model;

/// <summary>A name in the directory with this inode number.</summary>
internal readonly record struct EntryName(ulong Directory, string Text);

/// <summary>A directory tree as programs see it now, synced or not. Files and directories are inode numbers.</summary>
internal interface IPresentNames
{
    /// <summary>Null where nothing has the name.</summary>
    ulong? Find(EntryName name);

    bool IsDirectory(ulong inode);

    /// <summary>The root and removed files have no name, and a file with hard links has several.</summary>
    IReadOnlyList<EntryName> NamesOf(ulong inode);
}
