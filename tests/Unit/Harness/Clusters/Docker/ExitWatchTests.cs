using System.Net;
using Testbed.Harness.Clusters;
using Testbed.Harness.Docker;
using Testbed.Results;
using State = Docker.DotNet.Models.State;

namespace Testbed.Tests.Unit.Clusters;

public sealed class ExitWatchTests
{
    /// <summary>Every wait request breaks. The engine then reports the given states, and repeats the last.</summary>
    [Theory]
    [InlineData("running running 3", 3, Blame.Store)]
    [InlineData("down down running 0", 0, Blame.Store)]
    [InlineData("down 139", 139, Blame.Store)]
    [InlineData("down 0", null, Blame.Machine)]
    [InlineData("down 255", null, Blame.Machine)]
    [InlineData("running down", null, Blame.Machine)]
    [InlineData("running removed", null, Blame.Machine)]
    public async Task The_store_is_blamed_only_for_an_exit_that_the_engine_confirms(
        string states, int? code, Blame blame)
    {
        var time = new SkippedTime();
        var left = new Queue<string>(states.Split(' '));
        var watch = new ExitWatch(() => Task.FromException(new EngineException("cut")), Inspect, time);

        var exit = await watch.WaitAsync();

        Assert.Equal(code, exit.Code);
        Assert.Equal(blame, BlameTable.Of(new NodeFailure(0, "") { Exit = exit }.Kind));

        Task<State?> Inspect() => Task.FromResult<State?>((left.Count > 1 ? left.Dequeue() : left.Peek()) switch
        {
            "running" => new State { Running = true },
            "down" => throw new EngineException("no response"),
            "removed" => throw new EngineException("no such container", HttpStatusCode.NotFound),
            var number => new State { ExitCode = Convert.ToInt32(number, 10) },
        });
    }

    /// <summary>A clock that jumps to the end of each delay.</summary>
    private sealed class SkippedTime : TimeProvider
    {
        private long _ticks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _ticks += dueTime.Ticks;
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
