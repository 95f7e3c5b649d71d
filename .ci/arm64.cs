// Calls the unit tests that take a kernel's name with "advsimd"; see .ci/arm64. xunit's own runner would need OpenSSL
// for arm64. A test skips itself by throwing, so here a missing kernel is a failure.
using System.Diagnostics;
using System.Reflection;

var assembly = Assembly.LoadFrom(args[0]);
var succeeded = 0;
var failed = 0;
foreach (var name in (string[])["KernelTests", "ReedSolomonTests", "AdjoiningElementTests"])
{
    var type = assembly.GetType($"Testbed.Tests.Unit.Erasure.{name}", throwOnError: true)!;
    var theories = Array.FindAll(type.GetMethods(), TakesKernelNames);
    if (theories.Length == 0)
    {
        throw new InvalidOperationException($"{name} has no theory over KernelTests.Names");
    }

    foreach (var theory in theories)
    {
        Run(theory);
    }
}

// .ci/run reads the same lines and exit code from every tier.
Console.WriteLine($"  failed: {failed}\n  succeeded: {succeeded}");
return failed == 0 ? 0 : 2;

static bool TakesKernelNames(MethodInfo method) =>
    method.CustomAttributes.Any(attribute => attribute.ConstructorArguments is [{ Value: "Names" }, ..]);

void Run(MethodInfo test)
{
    var clock = Stopwatch.StartNew();
    try
    {
        test.Invoke(Activator.CreateInstance(test.DeclaringType!), ["advsimd"]);
        Console.WriteLine($"passed {test.Name} on arm64 ({clock.Elapsed.TotalSeconds:F1} s)");
        succeeded++;
    }
    catch (TargetInvocationException e)
    {
        Console.WriteLine($"failed {test.Name} on arm64\n  {e.InnerException}");
        failed++;
    }
}
