using System.CommandLine;
using System.Globalization;
using System.Text;
using Testbed.Client;
using Testbed.Harness.Machine.Usage;
using Testbed.Operations;

namespace Testbed.Harness.Cli.Commands;

/// <summary>
/// The <c>get</c>, <c>set</c>, <c>cas</c>, <c>delete</c> and <c>scan</c> commands for a running cluster.
/// </summary>
internal static class KeyCommands
{
    private const int MaxKeyBytes = 1024;
    private const int MaxValueBytes = 16 * 1024 * 1024;
    private const int MaxScan = 10_000;
    private const int ShownBytes = 32;

    public static CliCommand Get(CliContext context)
    {
        var key = KeyArgument();
        var raw = Values.Flag("--raw", "Writes the value's raw bytes, for a file or a pipe.");
        var command = new CliCommand(
            "get", "Performs a linearizable read of one key. Exits with code 1 if the key does not exist.",
            "harness get greeting", "harness get picture --raw > cat.png",
            "harness get greeting --nodes 127.0.0.1:9000").With(key).With(raw);
        return Does(command, context, async (parse, client, timeout) =>
        {
            var result = await client.GetAsync(Key(parse, key), timeout);
            if (result.Outcome == Outcome.Ok)
            {
                WriteValue(context, result.Value.Span, parse.GetValue(raw));
                return ExitCodes.Ok;
            }

            return Explain(context, "get", result);
        });
    }

    public static CliCommand Set(CliContext context)
    {
        var key = KeyArgument();
        var value = new Argument<string?>("value")
        {
            HelpName = "VALUE", Description = "The value as text. Omit it when using --file.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var file = Values.Text("--file", "FILE", "Reads the value from a file.");
        var ifAbsent = Values.Flag(
            "--if-absent", "Writes only if the key does not exist, and exits with code 1 otherwise. Not supported by ECC.");
        var command = new CliCommand(
            "set", "Writes one key.", "harness set greeting hello", "harness set picture --file cat.png",
            "harness set greeting hello --if-absent").With(key, value).With(file).With(ifAbsent);
        return Does(command, context, async (parse, client, timeout) =>
        {
            var bytes = Value(parse.GetValue(value), parse.GetValue(file), context);
            var put = parse.GetValue(ifAbsent)
                ? client.PutIfAbsentAsync(Key(parse, key), bytes, timeout)
                : client.PutAsync(Key(parse, key), bytes, timeout);
            return Done(context, "set", await put);
        });
    }

    public static CliCommand CompareAndSet(CliContext context)
    {
        var key = KeyArgument();
        var expected = new Argument<string>(
            "expected") { HelpName = "EXPECTED", Description = "The value that the key must hold, as text." };
        var value = new Argument<string>("value") { HelpName = "VALUE", Description = "The value as text." };
        var command = new CliCommand(
            "cas",
            "Writes one key if it holds the expected value (compare-and-set), and exits with code 1 otherwise. Not supported by ECC.",
            "harness cas greeting hello goodbye").With(key, expected, value);
        return Does(command, context, async (parse, client, timeout) =>
        {
            var old = Encoding.UTF8.GetBytes(parse.GetRequiredValue(expected));
            var bytes = Value(parse.GetRequiredValue(value), null, context);
            var result = await client.CompareAndSetAsync(Key(parse, key), old, bytes, timeout);
            return Done(context, "cas", result);
        });
    }

    public static CliCommand Delete(CliContext context)
    {
        var key = KeyArgument();
        var command = new CliCommand("delete", "Removes one key.", "harness delete greeting").With(key);
        return Does(command, context, async (parse, client, timeout) =>
        {
            var result = await client.DeleteAsync(Key(parse, key), timeout);
            return Done(context, "delete", result);
        });
    }

    public static CliCommand Scan(CliContext context)
    {
        var start = new Argument<string?>("start")
        {
            HelpName = "START", Description = "The key to start at. Defaults to the smallest key.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var limit = Values.Number("--limit", "Maximum number of keys to show. [default: 10]", 1, MaxScan);
        var keysOnly = Values.Flag("--keys-only", "Omits the values.");
        var command = new CliCommand(
            "scan", "Shows keys in byte order with their values.", "harness scan user --limit 5").With(start)
            .With(limit, keysOnly);
        return Does(command, context, async (parse, client, timeout) =>
        {
            var first = Encoding.UTF8.GetBytes(parse.GetValue(start) ?? "");
            var result = await client.ScanAsync(first, parse.GetValue(limit) ?? 10, timeout);
            if (result.Outcome != Outcome.Ok)
            {
                return Explain(context, "scan", result);
            }

            foreach (var (key, value) in result.Entries ?? [])
            {
                context.Out.WriteLine(parse.GetValue(keysOnly)
                    ? Shown(key.Span) : Shown(key.Span) + "\t" + Shown(value.Span));
            }

            return ExitCodes.Ok;
        });
    }

    /// <summary>
    /// Formats bytes as text if they are printable UTF-8, and otherwise as a length and a hex prefix.
    /// </summary>
    internal static string Shown(ReadOnlySpan<byte> bytes)
    {
        var text = Encoding.UTF8.GetString(bytes);
        if (!text.Contains('\uFFFD') && !text.Any(c => char.IsControl(c) && c is not ('\n' or '\t')))
        {
            return text;
        }

        var shown = bytes[..Math.Min(bytes.Length, ShownBytes)];
        return string.Create(
            CultureInfo.InvariantCulture,
            $"({bytes.Length} bytes: {Convert.ToHexStringLower(shown)}{(bytes.Length > ShownBytes ? "..." : "")})");
    }

    private static CliCommand Does(
        CliCommand command, CliContext context, Func<ParseResult, IKvClient, TimeSpan, Task<int>> act) =>
        command.With(ClusterTarget.All).Does(context, async (spec, parse, cancel) =>
        {
            await using var client = await ClusterTarget.ConnectAsync(spec, cancel);
            var timeout = TimeSpan.FromTicks(Math.Max(1, spec.Get(ClusterTarget.Timeout) / 100));
            return await act(parse, client, timeout).WaitAsync(cancel);
        });

    private static Argument<string> KeyArgument() =>
        new("key") { HelpName = "KEY", Description = "The key." };

    private static byte[] Key(ParseResult parse, Argument<string> argument)
    {
        var key = Encoding.UTF8.GetBytes(parse.GetRequiredValue(argument));
        return key.Length is > 0 and <= MaxKeyBytes
            ? key : throw new UsageException("a key must be 1 to 1024 bytes long");
    }

    private static byte[] Value(string? value, string? file, CliContext context)
    {
        if (value is null == file is null)
        {
            throw new UsageException("set needs a value: VALUE or --file FILE");
        }

        try
        {
            var bytes = file is null
                ? Encoding.UTF8.GetBytes(value ?? "") : StartOf(Path.GetFullPath(file, context.DirectoryPath));
            return bytes.Length <= MaxValueBytes ? bytes : throw new UsageException("a value must be at most 16 MiB");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"--file: {e.Message.ReplaceLineEndings(" ")}");
        }
    }

    /// <summary>Reads at most one byte more than a value may have, since a pipe or a device may have no end.</summary>
    private static byte[] StartOf(string path)
    {
        using var file = File.OpenRead(path);
        var bytes = new byte[MaxValueBytes + 1];
        return bytes[..file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false)];
    }

    private static void WriteValue(CliContext context, ReadOnlySpan<byte> value, bool raw)
    {
        if (!raw)
        {
            context.Out.WriteLine(Shown(value));
            return;
        }

        using var stream = Console.OpenStandardOutput();
        stream.Write(value);
    }

    private static int Done(CliContext context, string what, in KvResult result) =>
        result.Outcome is Outcome.Ok or Outcome.NotFound ? context.Say("ok") : Explain(context, what, result);

    private static int Explain(CliContext context, string what, in KvResult result)
    {
        var why = result.Reason ?? "no reason given";
        context.Error.WriteLine(result.Outcome switch
        {
            Outcome.PreconditionFailed => what == "set"
                ? "not set: the key already exists" : "not set: the key does not hold the expected value",
            Outcome.NotFound => "not found",
            Outcome.Unknown => $"unknown: the {what} may or may not have taken effect ({why})",
            _ => $"failed: the {what} had no effect ({why})",
        });
        return result.Outcome == Outcome.Unknown ? ExitCodes.Undecided : ExitCodes.Missed;
    }
}
