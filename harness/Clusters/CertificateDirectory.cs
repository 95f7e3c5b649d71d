using Testbed.Client;
using Testbed.Harness.Clusters.Processes;

namespace Testbed.Harness.Clusters;

/// <summary>
/// A private temporary directory for a run's certificate. It is separate from the run directory, which users keep and
/// share. It is deleted when the run ends, even if the harness is killed.
/// </summary>
internal sealed class CertificateDirectory : IDisposable
{
    private readonly Reaper? _reaper;

    public CertificateDirectory()
    {
        Path = Directory.CreateTempSubdirectory("testbed-tls-").FullName;
        Ensure(Path);
        _reaper = Reaper.Start(dataDirectory: Path, ownDirectory: Path);
    }

    public string Path { get; }

    /// <summary>Creates a certificate if the directory is empty, and marks the directory as safe to delete.</summary>
    public static void Ensure(string directory)
    {
        if (!DataDirectories.HoldsAnything(directory))
        {
            ClusterCertificate.Make(directory);
            DataDirectories.Make(directory);
        }
    }

    public void Dispose()
    {
        _reaper?.Dispose();
        DataDirectories.Remove(Path);
    }
}
