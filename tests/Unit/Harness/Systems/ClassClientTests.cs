using System.Collections.Concurrent;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Harness;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Operations;
using Testbed.Tests.Unit.Clients;

namespace Testbed.Tests.Unit.Systems;

/// <summary>What a client that is a class does, and what the history learns of it.</summary>
public sealed class ClassClientTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);
    private static readonly byte[] Key = "k"u8.ToArray();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_operation_reaches_its_method_and_the_client_is_disposed()
    {
        var store = new WholeStore();
        await using (var client = Connect(_ => store))
        {
            Assert.Equal(Outcome.NotFound, (await client.GetAsync(Key, Timeout)).Outcome);
            Assert.Equal(Outcome.Ok, (await client.PutAsync(Key, "a"u8.ToArray(), Timeout)).Outcome);
            Assert.Equal(Outcome.PreconditionFailed,
                (await client.CompareAndSetAsync(Key, Key, Key, Timeout)).Outcome);
            Assert.Equal(Outcome.Ok, (await client.CompareAndSetAsync(Key, "a"u8.ToArray(), Key, Timeout)).Outcome);
            Assert.Equal(Key, (await client.GetAsync(Key, Timeout)).Value.ToArray());
            Assert.Equal(Outcome.Ok, (await client.DeleteAsync(Key, Timeout)).Outcome);
            Assert.Equal(Outcome.NotFound, (await client.GetAsync(Key, Timeout)).Outcome);
        }

        Assert.True(store.IsDisposed);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public async Task Each_call_of_the_class_counts_as_a_request(bool exists, int calls)
    {
        await using var client = Connect(_ => exists ? new WholeStore() : throw new IOException());

        var read = await WorkloadRead.SendAsync(client);

        Assert.Equal(calls, read.Sends);
        Assert.Equal(calls, client.Counters()[ClientCounterNames.ClassCalls]);
    }

    [Theory]
    [InlineData(true, Outcome.Failed, "no leader")]
    [InlineData(false, Outcome.Unknown, "IOException: no leader")]
    public async Task A_write_has_failed_only_if_the_client_says_so(bool isCertain, Outcome outcome, string reason)
    {
        await using var client = Connect(_ => new Scripted(
            _ => throw (isCertain ? new OperationFailedException("no\nleader") : new IOException("no leader"))));
        var put = await client.PutAsync(Key, Key, Timeout);
        Assert.Equal((outcome, reason), (put.Outcome, put.Reason));
        Assert.Equal(Outcome.Failed, (await client.GetAsync(Key, Timeout)).Outcome);
        Assert.Equal(Outcome.Failed, (await client.DeleteAsync(Key, Timeout)).Outcome);
    }

    [Fact]
    public async Task A_write_that_blocks_is_unknown_at_its_timeout_and_is_cancelled()
    {
        var began = new TaskCompletionSource();
        var cancelled = new TaskCompletionSource();
        await using var client = Connect(_ => new Scripted(cancel =>
        {
            began.TrySetResult();
            using var done = new ManualResetEventSlim();
            using var registration = cancel.Register(done.Set);
            done.Wait(Cancel);
            cancelled.TrySetResult();
            throw new OperationFailedException("too late to count");
        }));

        // A write that times out while it waits for a thread is never started.
        for (var puts = 0; puts < 200 && !began.Task.IsCompleted; puts++)
        {
            var put = await client.PutAsync(Key, Key, TimeSpan.FromMilliseconds(100)).WaitAsync(Timeout, Cancel);
            Assert.Equal(Outcome.Unknown, put.Outcome);
        }

        await cancelled.Task.WaitAsync(Timeout, Cancel);
    }

    [Fact]
    public async Task A_client_that_cannot_be_created_is_named_with_the_nodes_it_got()
    {
        await using var client = Connect(given => throw new FormatException(given.Nodes[0]));
        Assert.EndsWith("FormatException: 127.0.0.1:1", client.Fault, StringComparison.Ordinal);
        Assert.Equal(Outcome.Failed, (await client.PutAsync(Key, Key, Timeout)).Outcome);
    }

    [Theory]
    [InlineData("power-off:all@1s for 500ms")]
    [InlineData("kill:all@1s")]
    public async Task The_library_refuses_a_fault_on_all_nodes_of_a_store_that_has_none(string fault)
    {
        var spec = new RunSpec { Store = StoreSpec.FromClient("mine", () => new WholeStore()), Faults = [fault] };
        var refusal = await Assert.ThrowsAsync<UsageException>(() => Runner.RunAsync(spec, cancel: Cancel));
        Assert.Contains("no nodes to inject faults into", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_class_takes_the_place_of_the_client_of_a_description()
    {
        var system = new ExternalSystem(
            SystemFile.Read("mine", """{ "like": "etcd" }""", ClassClient.KindOf(_ => new WholeStore())));
        Assert.Equal(
            (true, false, true), (system.Client.Kind!.IsInProcess, system.Client.CanScan, system.Facts.HasLeader));
    }

    private static IKvClient Connect(Func<ExternalClientOptions, IStoreClient> connect) =>
        ExternalSystems.OfClient("mine", connect).Client.Connect(
            new KvClientOptions { Strategy = "mine", Nodes = ["127.0.0.1:1"], Seed = 1 }, SystemSettings.None);

    private sealed class Scripted(Func<CancellationToken, Task<byte[]?>> answer) : IStoreClient
    {
        public Task<byte[]?> ReadAsync(string key, CancellationToken cancel) => answer(cancel);

        public Task WriteAsync(string key, byte[] value, CancellationToken cancel) => answer(cancel);
    }

    private sealed class WholeStore : IStoreClient, IDisposable
    {
        private readonly ConcurrentDictionary<string, byte[]> _values = new();

        public bool IsDisposed { get; private set; }

        public Task<byte[]?> ReadAsync(string key, CancellationToken cancel) =>
            Task.FromResult(_values.GetValueOrDefault(key));

        public Task WriteAsync(string key, byte[] value, CancellationToken cancel) =>
            Task.FromResult(_values[key] = value);

        public Task DeleteAsync(string key, CancellationToken cancel) =>
            Task.FromResult(_values.TryRemove(key, out _));

        public Task<bool> CompareAndSetAsync(
            string key, byte[]? expected, byte[] value, CancellationToken cancel) =>
            Task.FromResult(
                _values[key].SequenceEqual(expected!) && _values.TryUpdate(key, value, _values[key]));

        public void Dispose() => IsDisposed = true;
    }
}
