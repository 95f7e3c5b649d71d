using CsCheck;
using Testbed.Checker;
using Testbed.Evaluation;
using Testbed.Harness.Planning.DataSets;
using Testbed.Harness.Runs.DataSets;
using Testbed.Operations;
using Testbed.Results;
using Testbed.Workloads;

namespace Testbed.Tests.Unit.Results;

/// <summary>
/// Simulates runs that begin, overlap, end or are killed on one data set, whose store may return to a snapshot.
/// Each run registers and signs off in a real description, and its history goes through the real check.
/// </summary>
public sealed class DataSetSimulationTests
{
    private const int Keys = 3;

    private static readonly Promises Linearizable = Promises.Nothing.With(Promise.Linearizable, 0);

    private enum Act
    {
        Begin,
        End,
        Kill,
        Read,
        Write,
        TimeOut,
        Arrive,
        Save,
        RollBack,
    }

    [Fact]
    public void No_mix_of_runs_makes_a_correct_store_break_a_promise() => Steps(rollbacks: 0).Sample(
        steps => Assert.All(new World().Play(steps), run => Assert.False(run.Judged!.HasAnomalies)),
        iter: 400, threads: 1);

    [Fact]
    public void A_run_that_lost_a_write_never_says_that_no_lost_writes_held() => Steps(rollbacks: 2).Sample(
        steps => Assert.All(new World().Play(steps).Where(run => run.HasLost), run =>
        {
            Assert.NotEqual(true, run.NoLostWrites);
            Assert.NotEqual(0, VerdictTable.ExitCodeOf([.. PromiseCauses.Of(run.Judged!, "the store")]));
        }),
        iter: 400, threads: 1);

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 2)]
    [InlineData(0, 2 * DataSet.MaxWriters)]
    [InlineData(2 * DataSet.MaxWriters, 2 * DataSet.MaxWriters + 1)]
    public void A_finished_runs_values_are_newer_than_those_of_the_load_and_of_earlier_runs(int saved, int runs)
    {
        var earlier = Enumerable.Range(0, runs).SelectMany(run => run == saved
            ? (Act[])[Act.Save, Act.Begin, Act.Write, Act.End] : [Act.Begin, Act.Write, Act.End]);
        Act[] acts = [.. earlier, Act.Begin, Act.Read, Act.RollBack, Act.Read, Act.End];

        Assert.False(new World().Play([.. acts.Select(act => (act, 0, 0))])[^1].NoLostWrites);
    }

    private static Gen<(Act Act, int Run, int Key)[]> Steps(int rollbacks)
    {
        (Act Act, int Weight)[] weights =
        [
            (Act.Begin, 4), (Act.End, 3), (Act.Kill, 1), (Act.Read, 8), (Act.Write, 8), (Act.TimeOut, 1),
            (Act.Arrive, 1), (Act.Save, 2), (Act.RollBack, rollbacks),
        ];
        Act[] acts = [.. weights.SelectMany(each => Enumerable.Repeat(each.Act, each.Weight))];
        var act = Gen.Int[0, acts.Length - 1].Select(i => acts[i]);
        return Gen.Select(act, Gen.Int[0, 5], Gen.Int[0, Keys - 1]).Array[10, 80];
    }

    private sealed class Run(DataSetWriter writer, SharedRecords shared)
    {
        public DataSetWriter Writer => writer;

        public SharedRecords Shared => shared;

        public List<HistoryOperation> History { get; } = [];

        /// <summary>True if a rollback undid the run's last write of a key for good.</summary>
        public bool HasLost { get; set; }

        public PromiseCheck? Judged { get; set; }

        public bool? NoLostWrites => Judged!.Findings.Single(each => each.Promise == Promise.NoLostWrites).Held;
    }

    private sealed class World
    {
        private readonly List<Run> _active = [];
        private readonly List<Run> _ended = [];
        private readonly Queue<(int Key, ulong Value)> _inTransit = [];

        // Every value that took effect on each key, in order. A rollback repeats an earlier one.
        private readonly List<ulong>[] _versions;
        private ulong[] _snapshot;
        private DataSet _set;
        private long _now;

        public World()
        {
            _set = DataSet.Empty(WorkloadSpec.Parse(WorkloadFile.Shipped("a")!, [], _ => null).Spec!);
            var loader = new DataSetWriter(Id: 1000, Settled: Keys);
            _set = _set.With(loader);
            _snapshot = [.. Enumerable.Range(1, Keys).Select(n => ValueIdentity.Compose(loader.Id, (ulong)n))];
            _versions = [.. _snapshot.Select(value => new List<ulong> { value })];
        }

        /// <summary>Returns the runs that ended.</summary>
        public List<Run> Play((Act Act, int Run, int Key)[] steps)
        {
            foreach (var (act, run, key) in steps)
            {
                Take(act, _active.Count == 0 ? null : _active[run % _active.Count], key);
            }

            _active.ToList().ForEach(End);
            return _ended;
        }

        private void Take(Act act, Run? run, int key)
        {
            switch (act)
            {
                case Act.Begin:
                    Begin();
                    break;
                case Act.End when run is not null:
                    End(run);
                    break;
                case Act.Kill when run is not null:
                    _active.Remove(run);
                    break;
                case Act.Read when run is not null:
                    Record(run, HistoryKind.Read, key, _versions[key][^1], Outcome.Ok);
                    break;
                case Act.Write when run is not null:
                    _versions[key].Add(Write(run, key, Outcome.Ok));
                    break;
                case Act.TimeOut when run is not null:
                    _inTransit.Enqueue((key, Write(run, key, Outcome.Unknown)));
                    break;
                case Act.Arrive when _inTransit.TryDequeue(out var late):
                    _versions[late.Key].Add(late.Value);
                    break;
                case Act.Save:
                    _snapshot = [.. _versions.Select(versions => versions[^1])];
                    break;
                case Act.RollBack:
                    _snapshot.Index().ToList().ForEach(saved => _versions[saved.Index].Add(saved.Item));
                    break;
            }
        }

        private void Begin()
        {
            var writer = new DataSetWriter((uint)(2000 + _now++))
            {
                ActiveSince = DateTime.UnixEpoch, After = WriterOrder.Latest(_set.Writers),
            };
            _set = _set.With(writer);
            _active.Add(new Run(writer, _set.SharedBy(writer, Keys)));
        }

        private void End(Run run)
        {
            foreach (var write in run.History.Where(each => each.Kind == HistoryKind.Write).GroupBy(each => each.Key)
                .Select(writes => writes.Last()).ToList())
            {
                var versions = _versions[write.Key];
                Record(run, HistoryKind.Read, (int)write.Key, versions[^1], Outcome.Ok);
                run.HasLost |= write.Outcome == Outcome.Ok && IsOlder(versions, run, write.Value);
            }

            var own = OwnWrites.Of(run.History, Keys);
            var ended = run.Writer with { ActiveSince = null, Settled = own.Settled, SettledFrom = own.SettledFrom };
            _set = _set.With(ended);
            var check = HistoryCheck.Run(run.History, dataSet: run.Shared);
            run.Judged = new PromiseCheck(check, Linearizable, null, null, new() { ArePromisesRequested = true });
            _active.Remove(run);
            _ended.Add(run);
        }

        // No client can know that a write of its own with an unknown outcome took effect before a later one.
        private static bool IsOlder(List<ulong> versions, Run run, ulong than) =>
            versions.IndexOf(versions[^1]) < versions.IndexOf(than)
            && !run.History.Exists(each => each.Value == versions[^1] && each.Outcome == Outcome.Unknown);

        private ulong Write(Run run, int key, Outcome outcome)
        {
            var value = ValueIdentity.Compose(run.Writer.Id, (ulong)run.History.Count + 1);
            Record(run, HistoryKind.Write, key, value, outcome);
            return value;
        }

        private void Record(Run run, HistoryKind kind, int key, ulong value, Outcome outcome)
        {
            _now += 2;
            var process = run.History.Count(each => each.Outcome == Outcome.Unknown);
            run.History.Add(new HistoryOperation(process, kind, key, value, _now, _now + 1, outcome));
        }
    }
}
