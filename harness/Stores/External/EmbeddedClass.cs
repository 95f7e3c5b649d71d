using System.Reflection;
using System.Text.Json.Nodes;

namespace Testbed.Harness.Stores.External;

/// <summary>
/// Runs a user's class as a node. The node is a second instance of the user's application, so that it resolves the same
/// packages and native libraries. A startup hook takes control before its Main runs.
/// </summary>
internal static class EmbeddedClass
{
    private const string HookVariable = "DOTNET_STARTUP_HOOKS";
    private const string DependenciesEnding = ".deps.json";

    /// <summary>
    /// Creates a store description for a user's class. Throws <see cref="UsageException"/> if the class cannot be
    /// instantiated in another process.
    /// </summary>
    /// <param name="dotnet">The dotnet executable.</param>
    public static ExternalSystem Describe(Type store, string dotnet)
    {
        UsageException.ThrowIf(store.IsAbstract || store.GetConstructor([typeof(string)]) is null,
            $"{store.Name} needs a public constructor that takes its data directory as a string");
        var hooksAreOff = AppContext.TryGetSwitch("System.StartupHookProvider.IsSupported", out var areOn) && !areOn;
        var application = ApplicationFile();
        UsageException.ThrowIf(hooksAreOff || !File.Exists(application),
            $"{store.Name} cannot be started as a node from a trimmed or single-file application; use a plain build");

        var description = new JsonObject
        {
            ["promises"] = "linearizable",
            ["client"] = "embedded",
            ["start"] = new JsonObject
            {
                ["program"] = dotnet,
                ["arguments"] = new JsonArray(application, store.AssemblyQualifiedName, "{data}"),
                ["environment"] = new JsonObject { [HookVariable] = typeof(EmbeddedClass).Assembly.Location },
            },
        };
        return new ExternalSystem(SystemFile.Read(store.Name + ".json", description.ToJsonString()));
    }

    /// <summary>
    /// The entry point of the node process. Opens the store, serves requests and returns the exit code.
    /// </summary>
    public static int RunNode()
    {
        // The store's child processes must not run the hook, and its console output must not mix with the protocol.
        Environment.SetEnvironmentVariable(HookVariable, null);
        Console.SetOut(Console.Error);

        var arguments = Environment.GetCommandLineArgs();
        var type = Type.GetType(arguments[1], throwOnError: true)!;
        IStoreClient store;
        try
        {
            store = (IStoreClient)Activator.CreateInstance(type, arguments[2])!;
        }
        catch (TargetInvocationException e)
        {
            Console.Error.WriteLine(e.InnerException);
            return 1;
        }

        new ClassProgram(store, Console.OpenStandardOutput()).Serve(Console.OpenStandardInput());
        return 0;
    }

    /// <summary>
    /// Returns the path of the application's assembly. The entry assembly is unsuitable: under VSTest it is the test
    /// host, which runs with the tests' dependencies.
    /// </summary>
    private static string? ApplicationFile()
    {
        var dependencies = (AppContext.GetData("APP_CONTEXT_DEPS_FILES") as string ?? "").Split(';')[0];
        return dependencies.EndsWith(DependenciesEnding, StringComparison.Ordinal)
            ? dependencies[..^DependenciesEnding.Length] + ".dll" : null;
    }
}
