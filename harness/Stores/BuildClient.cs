using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;
using System.Text.Json;
using Testbed.Client;
using Testbed.Operations;

namespace Testbed.Harness.Stores;

/// <summary>
/// The client that was built together with a node program, and lies in the directory <c>client</c> beside it. It is
/// loaded apart from the harness's own, so that the clients of two builds can take turns in one process.
/// </summary>
internal sealed class BuildClient : AssemblyLoadContext
{
    private const BindingFlags Declared = BindingFlags.DeclaredOnly | BindingFlags.Public | BindingFlags.NonPublic
        | BindingFlags.Instance | BindingFlags.Static;

    /// <summary>The assemblies through which the harness talks to any client.</summary>
    private static readonly Assembly[] Shared = [typeof(IKvClient).Assembly, typeof(Outcome).Assembly];

    /// <summary>A client stays loaded, so that the JIT compiler's work in one round serves the next.</summary>
    private static readonly ConcurrentDictionary<string, Lazy<MethodInfo>> Loaded = [];

    private readonly string _directory;

    private BuildClient(string directory) => _directory = directory;

    public static string DirectoryOf(string program) => Path.Combine(Path.GetDirectoryName(program) ?? "", "client");

    public static bool IsBeside(string program) =>
        File.Exists(FileOf(DirectoryOf(program), typeof(KvClients).Assembly.GetName()));

    /// <summary>Throws <see cref="UsageException"/> if the client does not fit this harness.</summary>
    public static IKvClient Connect(string program, KvClientOptions options)
    {
        var connect = Loaded.GetOrAdd(Path.GetFullPath(DirectoryOf(program)), path => new(() => Open(path))).Value;

        // The build has its own type for the options, which may have more or fewer of them.
        var theirs = JsonSerializer.SerializeToElement(options).Deserialize(connect.GetParameters()[0].ParameterType);
        return (IKvClient)connect.Invoke(null, BindingFlags.DoNotWrapExceptions, null, [theirs], null)!;
    }

    protected override Assembly? Load(AssemblyName assemblyName)
    {
        var file = FileOf(_directory, assemblyName);
        var shared = Array.Find(Shared, assembly => assembly.GetName().Name == assemblyName.Name);
        return shared ?? (File.Exists(file) ? LoadFromAssemblyPath(file) : null);
    }

    private static string FileOf(string directory, AssemblyName name) => Path.Combine(directory, name.Name + ".dll");

    private static MethodInfo Open(string directory)
    {
        try
        {
            var file = FileOf(directory, typeof(KvClients).Assembly.GetName());
            var client = new BuildClient(directory).LoadFromAssemblyPath(file);

            // Compiling finds a member that the harness no longer has. Otherwise that would show as a failing store.
            var methods = client.GetTypes().SelectMany(type => type.GetMethods(Declared))
                .Where(method => !method.ContainsGenericParameters && method.GetMethodBody() is not null);
            foreach (var method in methods)
            {
                RuntimeHelpers.PrepareMethod(method.MethodHandle);
            }

            return client.GetType(typeof(KvClients).FullName!, throwOnError: true)!.GetMethod(nameof(KvClients.Connect))
                ?? throw new MissingMethodException(nameof(KvClients), nameof(KvClients.Connect));
        }
        catch (Exception e) when (e is MissingMemberException or TypeLoadException or ReflectionTypeLoadException
            or IOException or BadImageFormatException)
        {
            throw new UsageException(
                $"the client in {directory} does not fit this harness ({e.Message.Split('\n')[0].Trim().TrimEnd('.')}); "
                + "to use the harness's client instead, name a copy of the node program without that directory");
        }
    }
}
