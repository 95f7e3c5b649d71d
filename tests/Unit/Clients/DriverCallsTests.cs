using Testbed.Client;
using Testbed.Clients;
using Testbed.Operations;

namespace Testbed.Tests.Unit.Clients;

public sealed class DriverCallsTests
{
    private static readonly ClientAnswer Done = new(Outcome.Ok);

    [Fact]
    public void A_lone_operation_calls_the_driver_on_the_submitting_thread()
    {
        var ended = 0;
        var calls = new DriverCalls(_ => Task.FromResult(Done), (_, _) => ended++);
        calls.Begin(new WorkloadRead { IsAlone = true });
        Assert.Equal(1, ended);
    }

    [Fact]
    public void A_lone_client_whose_answers_come_at_once_does_not_keep_its_thread_for_ever()
    {
        var thread = Environment.CurrentManagedThreadId;
        var inline = 0;
        var calls = new DriverCalls(
            _ => Task.FromResult(Done),
            (_, _) => Interlocked.Add(ref inline, Environment.CurrentManagedThreadId == thread ? 1 : 0));

        for (var i = 0; i < 257; i++)
        {
            calls.Begin(new WorkloadRead { IsAlone = true });
        }

        Assert.Equal(256, inline);
    }

    [Fact]
    public async Task A_driver_that_is_slow_to_call_does_not_hold_up_the_submitter_of_many()
    {
        var cancel = TestContext.Current.CancellationToken;
        using var submitted = new ManualResetEventSlim();
        var wasInTime = new TaskCompletionSource<bool>();
        var calls = new DriverCalls(
            _ =>
            {
                wasInTime.SetResult(submitted.Wait(TimeSpan.FromSeconds(30), cancel));
                return Task.FromResult(Done);
            },
            (_, _) => { });

        calls.Begin(new WorkloadRead());
        submitted.Set();

        Assert.True(await wasInTime.Task);
    }

    [Fact]
    public async Task Clients_of_a_closed_loop_take_turns_even_if_every_answer_comes_at_once()
    {
        const int Clients = 1000;
        const int Share = 40;
        var counts = Enumerable.Range(0, Clients).ToDictionary(KvOperation (_) => new WorkloadRead(), _ => new int[1]);
        var left = Clients * Share;
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var started = new ManualResetEventSlim();
        DriverCalls? calls = null;
        calls = new DriverCalls(_ => Task.FromResult(Done), (client, _) =>
        {
            started.Wait();
            counts[client][0]++;
            var remaining = Interlocked.Decrement(ref left);
            if (remaining >= Clients)
            {
                calls!.Begin(client);
            }
            else if (remaining == 0)
            {
                done.SetResult();
            }
        });

        counts.Keys.ToList().ForEach(calls.Begin);
        started.Set();
        await done.Task.WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken);

        var median = counts.Values.Select(count => count[0]).Order().ElementAt(Clients / 2);
        Assert.InRange(median, Share / 2, Share * 2);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Each_operation_that_a_completion_submits_ends_exactly_once(bool answersAtOnce)
    {
        const int Count = 10_000;
        var operations = Enumerable.Range(0, Count).Select(_ => new WorkloadRead()).ToArray<KvOperation>();
        var ends = operations.ToDictionary(operation => operation, _ => new TaskCompletionSource());
        var begun = 0;
        var ended = 0;
        DriverCalls? calls = null;
        calls = new DriverCalls(AnswerAsync, (operation, _) =>
        {
            BeginNext();
            BeginNext();
            Interlocked.Increment(ref ended);
            ends[operation].SetResult();
        });

        BeginNext();

        var all = Task.WhenAll(ends.Values.Select(end => end.Task));
        await all.WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken);
        Assert.Equal(Count, ended);

        void BeginNext()
        {
            var index = Interlocked.Increment(ref begun) - 1;
            if (index < Count)
            {
                calls!.Begin(operations[index]);
            }
        }

        async Task<ClientAnswer> AnswerAsync(KvOperation operation)
        {
            await Task.CompletedTask.ConfigureAwait(
                answersAtOnce ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.ForceYielding);
            return Done;
        }
    }
}
