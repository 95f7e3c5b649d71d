using System.Reflection.PortableExecutable;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>How a Testbed program was compiled, in the word that stands in manifests.</summary>
internal static class ProgramBuild
{
    /// <summary>Native AOT: a native program that stands alone.</summary>
    public const string Aot = "aot";

    /// <summary>ReadyToRun: .NET runs it, and finds most of its code compiled.</summary>
    public const string ReadyToRun = "readytorun";

    /// <summary>JIT: .NET compiles it as it runs.</summary>
    public const string Jit = "jit";

    /// <summary>The word for a program whose assembly, if it has one, is this file.</summary>
    public static string Of(string assembly)
    {
        if (!File.Exists(assembly))
        {
            return Aot;
        }

        try
        {
            using var file = File.OpenRead(assembly);
            using var image = new PEReader(file);
            return image.PEHeaders.CorHeader?.ManagedNativeHeaderDirectory.Size > 0 ? ReadyToRun : Jit;
        }
        catch (BadImageFormatException)
        {
            // .NET will say so when it starts it.
            return Jit;
        }
    }
}
