namespace Testbed.Harness.Clusters.Containers;

internal static class ImageName
{
    /// <summary>Splits an image's name from its tag or digest, which is null if there is none.</summary>
    public static (string Repository, string? Tag) Split(string name)
    {
        if (name.Split('@') is [var tagged, var digest])
        {
            return (Split(tagged).Repository, digest);
        }

        // A colon before the last slash belongs to the registry's port.
        var colon = name.LastIndexOf(':');
        return colon > name.LastIndexOf('/') ? (name[..colon], name[(colon + 1)..]) : (name, null);
    }
}
