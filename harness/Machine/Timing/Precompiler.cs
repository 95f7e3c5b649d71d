using System.Diagnostics;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Testbed.Harness.Machine.Timing;

/// <summary>
/// JIT-compiles code before its first use. Error handling first runs when a fault is injected, so the compilation time
/// would otherwise be counted as downtime of the store.
/// </summary>
internal static class Precompiler
{
    private const BindingFlags Declared = BindingFlags.DeclaredOnly | BindingFlags.Public | BindingFlags.NonPublic
        | BindingFlags.Instance | BindingFlags.Static;

    private static readonly string[] RecordMethods =
        ["ToString", "PrintMembers", "GetHashCode", "Equals", "Deconstruct"];

    /// <summary>Compiles the methods of these types, including their lambdas and async state machines.</summary>
    public static void Compile(IEnumerable<Type> types)
    {
        // Socket exceptions capture a stack trace, and the first capture spends about 50 ms loading the symbol reader.
        // Pay that cost now.
        _ = new StackTrace(fNeedFileInfo: true).ToString();
        Parallel.ForEach(types.SelectMany(WithNested).Distinct().ToList(), CompileMethods);
    }

    /// <summary>Returns the Testbed types that are reachable through the fields of the given types.</summary>
    public static IEnumerable<Type> Reachable(IEnumerable<Type> roots)
    {
        HashSet<Type> seen = [];
        var pending = new Stack<Type?>(roots);
        while (pending.TryPop(out var type))
        {
            if (type is null || !seen.Add(type))
            {
                continue;
            }

            pending.Push(type.GetElementType());
            Array.ForEach(type.GenericTypeArguments, pending.Push);
            if (type.Namespace?.StartsWith(nameof(Testbed), StringComparison.Ordinal) == true && !type.HasElementType)
            {
                pending.Push(type.BaseType);
                Array.ForEach(type.GetNestedTypes(Declared), pending.Push);
                Array.ForEach(type.GetFields(Declared), field => pending.Push(field.FieldType));
                yield return type;
            }
        }
    }

    private static IEnumerable<Type> WithNested(Type type) =>
        type.GetNestedTypes(Declared).SelectMany(WithNested).Prepend(type);

    private static void CompileMethods(Type type)
    {
        foreach (var method in type.GetMethods(Declared).Concat<MethodBase>(type.GetConstructors(Declared)))
        {
            if (!method.ContainsGenericParameters && IsWorthCompiling(method))
            {
                Prepare(method);
            }
        }

        if (type.IsAssignableTo(typeof(IAsyncStateMachine)) && !type.ContainsGenericParameters)
        {
            _ = TryCompileSuspension(type);
        }
    }

    /// <summary>
    /// Compiles the runtime's code that suspends and resumes an async method, which is specialized for each state
    /// machine. Returns false if one of its private names has changed, which fails a test but never a run.
    /// </summary>
    internal static bool TryCompileSuspension(Type stateMachine)
    {
        var builder = typeof(AsyncTaskMethodBuilder<>);
        var box = builder.GetNestedType("AsyncStateMachineBox`1", Declared);
        var ownBuilder = stateMachine.GetField("<>t__builder")?.FieldType;
        var noResult = Type.GetType("System.Threading.Tasks.VoidTaskResult");
        if (box is null || ownBuilder is null || noResult is null)
        {
            return false;
        }

        var result = ownBuilder.GenericTypeArguments.FirstOrDefault(noResult);
        CompileMethods(box.MakeGenericType(result, stateMachine));
        if (builder.MakeGenericType(result).GetMethod("GetStateMachineBox", Declared) is not { } createBox)
        {
            return false;
        }

        Prepare(createBox.MakeGenericMethod(stateMachine));
        return true;
    }

    private static void Prepare(MethodBase method)
    {
        var methodArguments = method.IsGenericMethod ? method.GetGenericArguments() : [];
        var arguments = method.DeclaringType!.GenericTypeArguments.Concat(methodArguments);

        // PrepareMethod ignores a virtual method until it has an entry point.
        _ = method.MethodHandle.GetFunctionPointer();
        RuntimeHelpers.PrepareMethod(method.MethodHandle, [.. arguments.Select(argument => argument.TypeHandle)]);
    }

    /// <summary>Skips generated accessors, which are inlined, and the generated methods of records.</summary>
    private static bool IsWorthCompiling(MethodBase method)
    {
        var isBoilerplate = method.IsDefined(typeof(CompilerGeneratedAttribute))
            && (method.IsSpecialName || RecordMethods.Contains(method.Name));
        return !isBoilerplate && method.GetMethodBody() is not null;
    }
}
