using System.Runtime.CompilerServices;
using DiffEngine;
using Testbed.Evaluation;

namespace Testbed.Tests.Unit.Support;

/// <summary>Snapshots lie in a directory <c>Snapshots</c> beside their test.</summary>
internal static class SnapshotSettings
{
    public static bool Accepts => Environment.GetEnvironmentVariable("TESTBED_ACCEPT_SNAPSHOTS") == "1";

    [ModuleInitializer]
    internal static void Apply()
    {
        DiffRunner.Disabled = true;
        ShellWord.IsForCmd = false;
        DerivePathInfo((source, _, type, method) =>
            new PathInfo(Path.Combine(Path.GetDirectoryName(source)!, "Snapshots"), type.Name, method.Name));
        if (Accepts)
        {
            VerifierSettings.AutoVerify();
        }
    }
}
