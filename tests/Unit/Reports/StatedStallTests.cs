using CsCheck;
using Testbed.Evaluation;
using Testbed.Operations;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

/// <summary>
/// Holds the stalls that reports state to the truth of generated histories. Two nodes are killed a second apart, and
/// one of the kills stalls the store. Reads and writes each come 2 to 2,000 times a second.
/// </summary>
public sealed class StatedStallTests
{
    private const long Milli = 1_000_000;
    private const long Usual = Milli / 2;

    /// <summary>Operations that are due this soon after a kill measure its stall.</summary>
    private const long Soon = 50 * Milli;

    private const int Cases = 300;

    private static readonly RunData Plain = new FakeRun { Seconds = 6, Rate = 100 }.Build();

    private static readonly Gen<double> Rates = Gen.Double[0, 3].Select(power => 2 * Math.Pow(10, power));

    private static readonly Gen<History> Histories = Gen.Select(
        Rates, Rates, Gen.Int[10, 400], Gen.Int[0, 1], Gen.Bool, Gen.Int,
        (reads, writes, millis, kill, stallsReads, seed) =>
            new History(reads, writes, millis * Milli, kill, stallsReads, seed));

    [Fact]
    public void A_stated_stall_is_never_longer_than_the_true_one_nor_much_shorter() => Histories.Sample(history =>
    {
        RunAnalysis run = history.Analyse();

        long?[] stated = [run.WriteStallNs, history.StallsReads ? run.ReadStallNs : null];
        foreach (long stall in stated.OfType<long>())
        {
            // An operation that comes late sees only the rest of a stall, and counts if that rest is long.
            Assert.InRange(stall, Math.Min(Soon, history.Length - Soon), history.Length + Milli);
        }
    }, iter: Cases);

    [Fact]
    public void A_stall_that_only_the_other_kind_met_is_unknown()
    {
        int missed = 0;
        Histories.Sample(history =>
        {
            history = history with { StallsReads = true };
            RunAnalysis run = history.Analyse();
            foreach (bool isRead in (bool[])[true, false])
            {
                if (history.FirstWait(isRead) is null && history.FirstWait(!isRead) > 10 * Usual
                    && history.FirstWait(!isRead) > history.Length - Soon + Usual)
                {
                    Interlocked.Increment(ref missed);
                    Assert.Null(isRead ? run.ReadStallNs : run.WriteStallNs);
                }
            }
        }, iter: Cases);
        Assert.InRange(missed, Cases / 30, Cases);
    }

    [Fact]
    public void One_frequent_kind_is_enough_to_state_the_stall_at_a_kill() => Histories.Sample(history =>
    {
        History[] both =
            [history with { WriteRate = 2000 }, history with { ReadRate = 2000, StallsReads = true }];
        foreach (History frequent in both)
        {
            long? stall = frequent.Analyse().StallNs;

            Assert.InRange(stall ?? 0, frequent.Length - (10 * Milli), frequent.Length + Milli);
        }
    }, iter: Cases / 3);

    [Theory]
    [InlineData(11, true, "reads 4.00 ms, writes at least 11.0 ms")]
    [InlineData(11, false, "reads at least 11.0 ms, writes 4.00 ms")]
    [InlineData(2, true, "reads 4.00 ms")]
    public void The_longest_wait_is_listed_even_if_its_kind_missed_another_fault(
        int millis, bool isWrite, string expected)
    {
        FaultMetrics[] kills =
        [
            .. Plain.Summary.Faults.Select((kill, index) =>
            {
                long? rare = index == 0 ? millis * Milli : null;
                long? usual = 4 * Milli;
                return kill with { ReadStallNs = isWrite ? usual : rare, WriteStallNs = isWrite ? rare : usual };
            }),
        ];

        RunAnalysis run = new(Plain with { Summary = Plain.Summary with { Faults = kills, Outages = [] } });

        Assert.Equal(expected, string.Join(", ", StallText.ByKind(run)));
    }

    /// <param name="Kill">The position of the kill that stalls the store.</param>
    private sealed record History(double ReadRate, double WriteRate, long Length, int Kill, bool StallsReads, int Seed)
    {
        private long Start => Plain.Faults[Kill].AppliedNs!.Value;

        /// <summary>Returns the wait of the first operation that was due in the stall, or null if none was.</summary>
        public long? FirstWait(bool isRead) => DueTimes(isRead).Where(due => due >= Start && due < Start + Length)
            .Max(due => (long?)Took(isRead, due));

        public RunAnalysis Analyse()
        {
            using OperationTimes times = new();
            foreach (bool isRead in (bool[])[true, false])
            {
                foreach (long due in DueTimes(isRead))
                {
                    times.Add(isRead ? OperationType.Read : OperationType.Update, due, Took(isRead, due));
                }
            }

            FaultRow[] kills = [.. Plain.Faults.Select(kill => kill with { ObservedNs = kill.AppliedNs })];
            var (faults, _) = Availability.Compute(Plain.Windows, kills, times: times);
            return new RunAnalysis(Plain with { Summary = Plain.Summary with { Faults = faults, Outages = [] } });
        }

        private long Took(bool isRead, long due)
        {
            bool waits = (StallsReads || !isRead) && due >= Start && due < Start + Length;
            return Usual + (waits ? Start + Length - due : 0);
        }

        private IEnumerable<long> DueTimes(bool isRead)
        {
            Random random = new(isRead ? Seed : ~Seed / 2);
            double meanGap = 1e9 / (isRead ? ReadRate : WriteRate);
            long due = Plain.Faults[0].AppliedNs!.Value - (500 * Milli);
            while (due < Plain.Faults[1].AppliedNs + (500 * Milli))
            {
                yield return due;
                due += (long)(-meanGap * Math.Log(1 - random.NextDouble()));
            }
        }
    }
}
