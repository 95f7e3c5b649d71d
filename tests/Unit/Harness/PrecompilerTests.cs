using System.Reflection;
using System.Runtime;
using System.Runtime.CompilerServices;
using Testbed.Harness.Machine.Timing;

namespace Testbed.Tests.Unit.Runs;

public sealed class PrecompilerTests
{
    [Fact]
    public void Code_that_is_reachable_through_a_field_is_not_compiled_at_its_first_call()
    {
        Precompiler.Compile(Precompiler.Reachable([typeof(Owner)]));

        var before = JitInfo.GetCompiledMethodCount(currentThread: true);
        new Handler().Dispose();

        Assert.Equal(before, JitInfo.GetCompiledMethodCount(currentThread: true));
    }

    [Fact]
    public void The_runtime_still_has_the_private_members_that_suspend_an_async_method()
    {
        var method = async () => await Task.Yield();
        var stateMachine = method.Method.GetCustomAttribute<AsyncStateMachineAttribute>()!.StateMachineType;

        Assert.True(Precompiler.TryCompileSuspension(stateMachine));
    }

    private sealed record Owner(List<Handler[]> Handlers);

    private sealed class Handler : IDisposable
    {
        [MethodImpl(MethodImplOptions.NoInlining)]
        public void Dispose() => GC.KeepAlive(this);
    }
}
