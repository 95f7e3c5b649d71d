using System.Globalization;
using System.IO.Compression;
using System.Text;
using Testbed.Benchmarks.Support;

namespace Testbed.Benchmarks.Commands;

/// <summary>
/// <c>transactions</c>: time and memory of checking a file of list-append transactions, against a file of as many
/// operations on registers. Each check is a process of its own, so both include reading and the runtime.
/// </summary>
internal static class TransactionsCommand
{
    private const int Rounds = 3;
    private const int Lists = 10;
    private const int AppendsPerList = 16;
    private const int Clients = 10;

    private static readonly (string Name, int Millions, bool IsEdn, int StalePerMille)[] Cases =
    [
        ("transactions", 1, false, 0), ("in EDN", 1, true, 0), ("with anomalies", 1, false, 1),
        ("transactions", 10, false, 0),
    ];

    public static void Run(TextWriter output, int divisor, CancellationToken cancel)
    {
        var million = 1_000_000 / divisor;
        var table = new MetricTable(1, "history", "length", "s", "times the first", "CPU s", "most MB", "B each");
        double? first = null;
        CheckerCommand.WithFile(CheckerCommand.Draw(million, Math.Max(1, million / 100), deletePercent: 0), path =>
        {
            Add("operations", million, Rounds, path, "valid");
            foreach (var (name, millions, isEdn, stale) in Cases)
            {
                Write(path, millions * million, isEdn, stale, cancel);
                Add(name, millions * million, millions == 1 ? Rounds : 1, path, stale == 0 ? "valid" : "invalid");
            }
        });
        output.WriteLine("A process reads and checks a gzip file; medians of three, but one run of the longest.");
        output.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{Clients} clients, 1 to 4 steps, {Lists} lists at a time of {AppendsPerList} appends each."));
        table.Print(output);

        void Add(string name, int length, int rounds, string path, string verdict)
        {
            var taken = Enumerable.Range(0, rounds).Select(_ => CheckerCommand.InProcess(path, verdict)).ToList();
            var median = taken.OrderBy(round => round.Seconds).ElementAt(rounds / 2);
            var bytes = taken.Max(round => round.MaxBytes!.Value);
            first ??= median.Seconds;
            table.Add(name, MetricTable.Number(length), MetricTable.Number(median.Seconds, 2),
                MetricTable.Number(median.Seconds / first.Value, 1), MetricTable.Number(median.CpuSeconds, 2),
                MetricTable.Number(bytes / 1e6), MetricTable.Number(bytes / length));
        }
    }

    /// <summary>Transactions take effect one by one, each while the next few of other clients have begun.</summary>
    /// <param name="stalePerMille">So many reads lack the last value of their list.</param>
    private static void Write(string path, int count, bool isEdn, int stalePerMille, CancellationToken cancel)
    {
        using var file = new StreamWriter(
            new GZipStream(File.Create(path), CompressionLevel.Fastest), bufferSize: 1 << 16);
        file.WriteLine(isEdn ? """{:model "list-append"}""" : """{"model":"list-append"}""");
        var (append, read, nil, comma) = isEdn ? (":append", ":r", "nil", ' ') : ("\"append\"", "\"r\"", "null", ',');
        var random = new Random(42);
        var lists = Enumerable.Range(0, Lists).Select(key => (Key: key, Length: 0)).ToArray();
        var (nextKey, time) = (Lists, 0L);
        var completions = new string[Clients];
        var (asked, answered) = (new StringBuilder(), new StringBuilder());
        var values = Enumerable.Range(0, AppendsPerList + 1)
            .Select(length => $"[{string.Join(comma, Enumerable.Range(1, length))}]").ToArray();
        for (var number = 0; number < count + Clients; number++)
        {
            cancel.ThrowIfCancellationRequested();
            var process = number % Clients;
            if (number >= Clients)
            {
                Line(process, "ok", completions[process]);
            }

            if (number < count)
            {
                completions[process] = Draw();
                Line(process, "invoke", asked.ToString());
            }
        }

        string Draw()
        {
            asked.Clear();
            answered.Clear();
            for (var left = random.Next(1, 5); left > 0; left--)
            {
                ref var list = ref lists[random.Next(Lists)];
                var isRead = random.Next(2) == 0;
                var seen = Math.Max(0, list.Length - (random.Next(1000) < stalePerMille ? 1 : 0));
                list.Length += isRead ? 0 : 1;
                var head = string.Create(
                    CultureInfo.InvariantCulture, $"[{(isRead ? read : append)}{comma}{list.Key}{comma}");
                var value = list.Length.ToString(CultureInfo.InvariantCulture);
                asked.Append(head).Append(isRead ? nil : value).Append(']').Append(comma, left > 1 ? 1 : 0);
                answered.Append(head).Append(isRead ? values[seen] : value).Append(']').Append(comma, left > 1 ? 1 : 0);
                list = list.Length == AppendsPerList ? (nextKey++, 0) : list;
            }

            return answered.ToString();
        }

        void Line(int process, string type, string steps)
        {
            time += random.Next(1, 100_000);
            file.WriteLine(isEdn
                ? string.Create(CultureInfo.InvariantCulture,
                    $"{{:time {time}, :type :{type}, :process {process}, :f :txn, :value [{steps}]}}")
                : string.Create(CultureInfo.InvariantCulture,
                    $$"""{"process":{{process}},"type":"{{type}}","f":"txn","value":[{{steps}}],"time":{{time}}}"""));
        }
    }
}
