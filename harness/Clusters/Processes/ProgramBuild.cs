using System.Reflection.PortableExecutable;

namespace Testbed.Harness.Clusters.Processes;

/// <summary>The compilation modes of a Testbed program, as named in manifests.</summary>
internal static class ProgramBuild
{
    /// <summary>Native AOT: a standalone native executable.</summary>
    public const string Aot = "aot";

    /// <summary>ReadyToRun: runs on the .NET runtime, with most code precompiled.</summary>
    public const string ReadyToRun = "readytorun";

    /// <summary>JIT: compiled at run time.</summary>
    public const string Jit = "jit";

    /// <summary>Detects the compilation mode from a program's assembly. A missing assembly means Native AOT.</summary>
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
            // The runtime will report the invalid assembly when the program starts.
            return Jit;
        }
    }
}
