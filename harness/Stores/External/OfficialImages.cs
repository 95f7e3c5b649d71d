using System.Collections.Concurrent;

namespace Testbed.Harness.Stores.External;

/// <summary>
/// Adapts bundled stores to their official images. The files in <c>Images</c> hold the keys that differ from each
/// store's description. They are separate so that users' descriptions do not inherit them.
/// </summary>
internal static class OfficialImages
{
    private static readonly ConcurrentDictionary<string, SystemFile> Files = new();

    public static bool Has(SystemDescription system) =>
        system.Source.Path is null && ExternalSystems.ImageTextOf(system.Name) is not null;

    /// <summary>Returns the description of a store that <see cref="Has"/> an official image.</summary>
    public static SystemFile Of(string name) => Files.GetOrAdd(name, Read);

    /// <summary>Returns the reason why a store cannot start, with its image as a way out if Docker is here.</summary>
    public static string Offer(SystemDescription system, string missing)
    {
        var hasDocker = ProgramSearch.Find("docker", "/") is not null
            || Environment.GetEnvironmentVariable("DOCKER_HOST") is { Length: > 0 };
        var isOffered = hasDocker && Has(system) && ExternalSystems.Find(system.Name)!.Launcher.Missing == missing;
        return isOffered ? $"{missing}; or add --cluster docker to run the image {Of(system.Name).Image}" : missing;
    }

    private static SystemFile Read(string name)
    {
        var image = ExternalSystems.OverlayOf(ExternalSystems.ImagePrefix, name)!;
        var login = ExternalSystems.OverlayOf(ExternalSystems.LoginPrefix, name);
        var file = Logins.Read(name, ExternalSystems.TextOf(name)!, login is null ? image : image.Over(login));
        return file with
        {
            Image = ImageMirror.NameOf(file.Image!),
            Containers = true,
            IsOfficialImage = true,
            PullsImage = true,
        };
    }
}
