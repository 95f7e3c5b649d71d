using Testbed.Harness.Stores.External;

/// <summary>
/// The entry point of a node that hosts a user's class; see <see cref="EmbeddedClass"/>. The runtime looks for this
/// type name in the global namespace of the assemblies listed in DOTNET_STARTUP_HOOKS.
/// </summary>
internal static class StartupHook
{
    /// <summary>Never returns, so the application's own Main does not run.</summary>
    public static void Initialize() => Environment.Exit(EmbeddedClass.RunNode());
}
