namespace Testbed.Harness.Stores.External;

/// <summary>Applies <c>TESTBED_REGISTRY</c>, the mirror from which every image is pulled.</summary>
internal static class ImageMirror
{
    public const string Variable = "TESTBED_REGISTRY";

    /// <summary>Returns the name under which an image is pulled.</summary>
    public static string NameOf(string image) => NameOf(image, Environment.GetEnvironmentVariable(Variable));

    internal static string NameOf(string image, string? mirror)
    {
        if (string.IsNullOrEmpty(mirror))
        {
            return image;
        }

        // No mirror can fetch from a registry on this machine.
        var host = image.Split('/') is [var first, _, ..] ? first : "";
        var isDirect = host == mirror.Split('/')[0] || host.Split(':')[0] is "localhost" or "127.0.0.1";
        return isDirect ? image : $"{mirror.TrimEnd('/')}/{(host == "docker.io" ? image[(host.Length + 1)..] : image)}";
    }
}
