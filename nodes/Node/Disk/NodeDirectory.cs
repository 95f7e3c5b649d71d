using Testbed.Log;

namespace Testbed.Node.Disk;

/// <summary>
/// A data directory that is locked by this process and verified to belong to this node. A directory without
/// <c>node.json</c>, as written by the first release, is accepted unless its contents contradict the options.
/// </summary>
internal sealed class NodeDirectory : IDisposable
{
    private readonly DirectoryIdentity _identity;
    private readonly bool _hadLog;
    private string? _written;

    private NodeDirectory(DiskLogDirectory files, DirectoryIdentity identity, string? written)
    {
        Files = files;
        _identity = identity;
        _written = written;
        _hadLog = files.List().Any(WriteAheadLog.IsFile);
    }

    /// <summary>The name of the directory's cluster, or null if it has none.</summary>
    public string? Cluster => _identity.Cluster;

    /// <summary>
    /// True if the directory must contain a log. That is the case if <c>node.json</c> exists, since it is written after
    /// the log is created, unless a corrupt log has been moved aside.
    /// </summary>
    public bool MustHaveLog => _written is not null && !Files.HasPutAside;

    public DiskLogDirectory Files { get; }

    /// <summary>
    /// Validates and locks the directory. Throws <see cref="DirectoryRefusedException"/> or
    /// <see cref="LogFormatException"/> if it is incompatible, and <see cref="IOException"/> if another process has
    /// locked it. No data is written in those cases.
    /// </summary>
    public static NodeDirectory Open(NodeOptions options)
    {
        // Check once before creating anything, and again under the lock.
        var asked = DirectoryIdentity.Of(options);
        _ = Check(options.DataDirectory, asked);
        var files = new DiskLogDirectory(options.DataDirectory, durable: options.IsSynced);
        try
        {
            var (identity, written) = Check(options.DataDirectory, asked);
            WriteAheadLog.CheckFormat(files);
            files.EndPuttingAside();
            return new NodeDirectory(files, identity, written);
        }
        catch
        {
            files.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Writes <c>node.json</c>. Open the log first, because an existing log may contradict the options, and
    /// <c>node.json</c> without a log is treated as data loss.
    /// </summary>
    public void Sign(ILogger? log = null)
    {
        var text = _identity.ToText();
        if (text != _written)
        {
            if (_written is null && _hadLog)
            {
                log?.Adopted(_identity.ToString());
            }

            Files.Replace(DirectoryIdentity.FileName, text);
            _written = text;
        }
    }

    public void Dispose() => Files.Dispose();

    private static (DirectoryIdentity Identity, string? Written) Check(string directory, DirectoryIdentity asked)
    {
        var path = Path.Combine(directory, DirectoryIdentity.FileName);
        if (File.Exists(path))
        {
            var text = File.ReadAllText(path);
            var held = DirectoryIdentity.Parse(text);
            held.Admit(asked);
            return (asked with { Cluster = asked.Cluster ?? held.Cluster }, text);
        }

        var hasLog = Directory.Exists(directory)
            && Directory.EnumerateFiles(directory).Any(file => WriteAheadLog.IsFile(Path.GetFileName(file)));
        if (asked.IsVolatile && hasLog)
        {
            throw new DirectoryRefusedException(
                $"contains a log written with durability 'os' or 'fsync', but the options specify {asked}: "
                + DirectoryIdentity.HidesLog);
        }

        if (!asked.IsVolatile && !hasLog && new MembershipMarker(directory).IsThere)
        {
            throw new DirectoryRefusedException(
                $"was used by a node with durability 'memory', but the options specify {asked}: {DirectoryIdentity.IsOver}");
        }

        return (asked, null);
    }
}
