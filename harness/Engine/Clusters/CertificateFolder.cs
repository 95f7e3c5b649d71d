using Testbed.Client;
using Testbed.Harness.Clusters.Processes;

namespace Testbed.Harness.Clusters;

/// <summary>
/// Where the certificate of a run lies: in a temporary folder that nobody else can read, apart from the run's
/// own, which people keep and pass on. It goes with the run, also when the harness is killed.
/// </summary>
internal sealed class CertificateFolder : IDisposable
{
    private readonly Reaper? _reaper;

    /// <summary>Makes folder and certificate.</summary>
    public CertificateFolder()
    {
        Path = Directory.CreateTempSubdirectory("testbed-tls-").FullName;
        Ensure(Path);
        _reaper = Reaper.Start(dataFolder: Path, ownFolder: Path);
    }

    /// <summary>The folder.</summary>
    public string Path { get; }

    /// <summary>
    /// Makes a certificate in a folder, unless there is one; the folder may be removed again.
    /// </summary>
    public static void Ensure(string folder)
    {
        if (!DataFolders.HoldsAnything(folder))
        {
            ClusterCertificate.Make(folder);
            DataFolders.Make(folder);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _reaper?.Dispose();
        DataFolders.Remove(Path);
    }
}
