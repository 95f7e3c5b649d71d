using System.Reflection;
using StackExchange.Redis;
using Testbed.Clients.Resp;

namespace Testbed.Tests.Unit.Clients;

/// <summary>Writes that wait for replicas, whatever the library does.</summary>
public sealed class ReplicatedWritesTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task What_the_library_throws_ends_the_writes_it_had_and_no_later_ones()
    {
        var cancel = TestContext.Current.CancellationToken;
        var writes = new ReplicatedWrites(DispatchProxy.Create<IDatabase, FailingOnce>(), replicas: 1);

        await Assert.ThrowsAsync<InvalidOperationException>(
            () => writes.WriteAsync(Done).WaitAsync(WaitTimeout, cancel));
        Assert.Equal((true, true), await writes.WriteAsync(Done).WaitAsync(WaitTimeout, cancel));
    }

    private static Task<bool> Done(IDatabaseAsync to) => Task.FromResult(true);
}

    /// <summary>A database whose first batch fails as no documentation says, and its batches.</summary>
public class FailingOnce : DispatchProxy
{
    private bool _hasFailed;

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        if (targetMethod?.Name == nameof(IDatabaseAsync.ExecuteAsync))
        {
            return Task.FromResult(RedisResult.Create((RedisValue)1));
        }

        if (targetMethod?.Name != nameof(IDatabase.CreateBatch))
        {
            return null;
        }

        (var isFirst, _hasFailed) = (!_hasFailed, true);
        return isFirst ? throw new InvalidOperationException("moving to another primary")
            : Create<IBatch, FailingOnce>();
    }
}
