using System.Collections.Concurrent;
using System.Reflection;
using Testbed.Results;
using Xunit.v3;

[assembly: Testbed.Tests.EndToEnd.Harness.FailedRuns]

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>Whose fault the runs of a failed test point to. <c>.ci/may-retry</c> reads these names.</summary>
internal enum Culprit
{
    Unknown,
    Machine,

    /// <summary>A run was INVALID, or its summary is unreadable. A second try could only hide that.</summary>
    Product,
}

/// <summary>
/// Keeps the results directories of failed tests, and lists them in the file that <c>TESTBED_FAILED_RUNS</c> names:
/// blame, id of the test, its method and the directory, with tabs between.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class FailedRunsAttribute : BeforeAfterTestAttribute
{
    // Released by the running test, whose result is not yet known. Tests run one at a time.
    private static readonly ConcurrentQueue<string> Waiting = new();

    /// <summary>Removes or keeps a directory, as soon as its test has a result.</summary>
    public static void Release(string root)
    {
        if (TestContext.Current is { Test: not null, TestState: null })
        {
            Waiting.Enqueue(root);
        }
        else
        {
            RemoveOrKeep(root);
        }
    }

    public static Culprit CulpritOf(string root)
    {
        var search = new EnumerationOptions
        {
            RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint,
        };
        try
        {
            var runs = Directory.EnumerateFiles(root, "summary.json", search)
                .Select(file => RunDirectory.Open(Path.GetDirectoryName(file)!).ReadSummary()!).ToList();
            if (runs.Exists(run => run.Verdict == VerdictKind.Invalid))
            {
                return Culprit.Product;
            }

            return runs.Exists(run => run.IsDisturbed || (run.HasFailedByChance() && run.Failures().Any(IsMachines)))
                ? Culprit.Machine : Culprit.Unknown;
        }
        catch (ResultsException)
        {
            return Culprit.Product;
        }
    }

    public override void After(MethodInfo methodUnderTest, IXunitTest test)
    {
        while (Waiting.TryDequeue(out var root))
        {
            RemoveOrKeep(root);
        }
    }

    private static bool IsMachines(Cause cause) => cause.Blame == Blame.Machine;

    private static void RemoveOrKeep(string root)
    {
        var context = TestContext.Current;

        // A test that skips itself does so by an exception.
        if (context.TestState is not { Result: TestResult.Failed } state
            || state.ExceptionTypes?[0] == typeof(Xunit.Sdk.SkipException).FullName)
        {
            Directory.Delete(root, recursive: true);
            return;
        }

        context.TestOutputHelper?.WriteLine($"The runs of this test stay in {root}");
        if (Environment.GetEnvironmentVariable("TESTBED_FAILED_RUNS") is { Length: > 0 } list)
        {
            var method = $"{context.TestClass!.TestClassName}.{context.TestMethod!.MethodName}";
            File.AppendAllText(list, $"{CulpritOf(root)}\t{context.Test!.UniqueID}\t{method}\t{root}\n");
        }
    }
}
