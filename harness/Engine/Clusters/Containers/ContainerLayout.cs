namespace Testbed.Harness.Clusters.Containers;

/// <summary>What our images, and whatever runs them, agree on.</summary>
internal static class ContainerLayout
{
    /// <summary>What <c>harness image</c> calls its image.</summary>
    public const string HarnessImage = "testbed-harness";

    /// <summary>User and group of the programs: nobody in particular, certainly not root.</summary>
    public const int UserId = 65532;

    public const int ClientPort = 7000;
    public const string DataDirectory = "/data";
    public const string CertificateDirectory = "/certificates";

    /// <summary>Where .NET lies in an image that needs it.</summary>
    public const string DotnetRoot = "dotnet";

    public const string Dotnet = $"/{DotnetRoot}/dotnet";
}
