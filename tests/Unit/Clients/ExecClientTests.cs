using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;
using CsCheck;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Clients.Exec;
using Testbed.Harness.Machine.Processes;
using Testbed.Operations;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Clients;

/// <summary>
/// A client program that fails in every way it can. The programs are lines of shell that read one request
/// after another; the first, init, has the number 1.
/// </summary>
public sealed class ExecClientTests
{
    private const string Ready = """read l; echo '{"body":{"type":"init_ok","in_reply_to":1}}'; """;
    private const string Wait = "; cat >/dev/null";
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);
    private static readonly byte[] Key = "k"u8.ToArray();

    public ExecClientTests() => Assert.SkipWhen(OperatingSystem.IsWindows(), "the programs are shell scripts");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0, Outcome.Unknown, Outcome.Ok, Outcome.Unknown)]
    [InlineData(1, Outcome.Failed, Outcome.Ok, Outcome.Failed)]
    [InlineData(10, Outcome.Failed, Outcome.Failed, Outcome.Failed)]
    [InlineData(11, Outcome.Failed, Outcome.Ok, Outcome.Failed)]
    [InlineData(12, Outcome.Failed, Outcome.Failed, Outcome.Failed)]
    [InlineData(13, Outcome.Unknown, Outcome.Ok, Outcome.Unknown)]
    [InlineData(14, Outcome.Failed, Outcome.Ok, Outcome.Failed)]
    [InlineData(20, Outcome.Failed, Outcome.NotFound, Outcome.PreconditionFailed)]
    [InlineData(21, Outcome.Failed, Outcome.Failed, Outcome.PreconditionFailed)]
    [InlineData(22, Outcome.Failed, Outcome.Failed, Outcome.PreconditionFailed)]
    [InlineData(30, Outcome.Failed, Outcome.Ok, Outcome.Failed)]
    [InlineData(1234, Outcome.Unknown, Outcome.Ok, Outcome.Unknown)]
    [InlineData(1429, Outcome.Failed, Outcome.Ok, Outcome.Failed)]
    public async Task Only_definite_errors_fail_a_write_and_a_read_is_retried_unless_its_error_is_final(
        int code, Outcome put, Outcome get, Outcome swap)
    {
        var errors = string.Concat(Enumerable.Range(2, 3).Select(number =>
            $$$"""read l; echo '{"body":{"type":"error","code":{{{code}}},"in_reply_to":{{{number}}}}}'; """));
        const string Retried = """read l; echo '{"body":{"type":"read_ok","value":"v","in_reply_to":5}}'""";
        await using var client = Connect(Ready + errors + Retried + Wait);
        Assert.Equal(put, (await client.PutAsync(Key, Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel)).Outcome);
        var swapped = await client.CompareAndSetAsync(Key, Key, Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal(swap, swapped.Outcome);
        Assert.Equal(get, (await client.GetAsync(Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel)).Outcome);
        Assert.Null(client.Fault);
    }

    [Theory]
    [InlineData(1429, Outcome.Failed, 1)]
    [InlineData(11, Outcome.Ok, 2)]
    public async Task A_busy_program_gets_a_request_of_the_workload_only_once(int code, Outcome outcome, int sends)
    {
        await using var client = Connect(Ready + $$$"""
            read l; echo '{"body":{"type":"error","code":{{{code}}},"in_reply_to":2}}'
            read l; echo '{"body":{"type":"read_ok","value":"v","in_reply_to":3}}'
            """ + Wait);

        var read = await WorkloadRead.SendAsync(client);

        Assert.Equal((outcome, sends), (read.Outcome, read.Sends));
    }

    [Fact]
    public async Task A_read_that_keeps_failing_ends_at_its_deadline_with_the_error_of_the_program()
    {
        await using var client = Connect(Ready + """
            n=1
            while read l; do n=$((n + 1)); echo '{"body":{"type":"error","code":11,"text":"busy","in_reply_to":'$n'}}'; done
            """);

        // Waits for the program, so that its start does not use up the timeout of the read.
        _ = await client.PutAsync(Key, Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel);
        var get = await client.GetAsync(Key, TimeSpan.FromSeconds(3)).WaitAsync(WaitTimeout, Cancel);

        Assert.Equal((Outcome.Failed, "error 11: busy"), (get.Outcome, get.Reason));
    }

    [Theory]
    [InlineData(0, Outcome.Unknown)]
    [InlineData(10, Outcome.Failed)]
    [InlineData(11, Outcome.Failed)]
    [InlineData(13, Outcome.Unknown)]
    [InlineData(14, Outcome.Aborted)]
    [InlineData(30, Outcome.Aborted)]
    public async Task A_transaction_is_aborted_only_where_the_program_says_so(int code, Outcome outcome)
    {
        await using var client = Connect(
            Ready + $$$"""read l; echo '{"body":{"type":"error","code":{{{code}}},"in_reply_to":2}}'""" + Wait);
        var result = await client.TransactAsync([new(0, "k", 1)], WaitTimeout).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal((outcome, code == ExecErrors.NotSupported), (result.Outcome, client.Fault is not null));
    }

    [Theory]
    [InlineData("""[["append","a",1],["r","b",[2,3.0]]]""", new long[] { 2, 3 })]
    [InlineData("""[["append","a",1],["r","b",null]]""", new long[] { })]
    [InlineData("""[["append","a",1],["r","b",["x",1.5,1e99]]]""", new long[] { -1, -1, -1 })]
    [InlineData("""[["append","a",1],["r","b",2]]""", null)]
    [InlineData("""[["append","a",1],["r","c",[2]]]""", null)]
    [InlineData("""[["r","b",[2]]]""", null)]
    [InlineData("7", null)]
    public void The_answer_to_a_transaction_must_have_its_steps(string txn, long[]? found)
    {
        var reply = ExecMessages.Read(Encoding.UTF8.GetBytes($$$"""{"body":{"txn":{{{txn}}},"in_reply_to":2}}"""));
        Assert.Equal(found, ExecTransactions.Read(reply.Txn, [new(0, "a", 1), new(1, "b")])?[1].Found);
    }

    [Fact]
    public async Task What_a_program_says_of_an_error_is_one_line_for_people()
    {
        await using var client = Connect(Ready
            + """read l; printf '%s\n' '{"body":{"type":"error","code":12,"text":"no\u001b[2J\nleader","in_reply_to":2}}'""" + Wait);
        var get = await client.GetAsync(Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal((Outcome.Failed, "error 12: no [2J leader"), (get.Outcome, get.Reason));
    }

    [Theory]
    [InlineData("""[["k","v"],["l","base64:dw=="]]""", "k=v l=w")]
    [InlineData("[]", "")]
    [InlineData("""[["k"]]""", null)]
    [InlineData("""[["k","base64:?"]]""", null)]
    [InlineData("""{"k":"v"}""", null)]
    public async Task A_scan_names_its_first_key_and_limit_and_is_answered_by_pairs(string entries, string? found)
    {
        await using var client = Connect(Ready + $$$"""
            head -n 1 | grep -q '"type":"scan".*"key":"k","limit":2' &&
            echo '{"body":{"type":"scan_ok","entries":{{{entries}}},"in_reply_to":2}}'
            """);
        var scan = await client.ScanAsync(Key, 2, WaitTimeout).WaitAsync(WaitTimeout, Cancel);
        var pairs = scan.Entries?.Select(entry => $"{Text(entry.Key)}={Text(entry.Value)}");
        Assert.Equal(found, pairs is null ? null : string.Join(' ', pairs));
    }

    [Fact]
    public async Task Answers_may_come_in_any_order()
    {
        await using var client = Connect(Ready + """
            read a; read b
            echo '{"body":{"type":"read_ok","value":"second","in_reply_to":3}}'
            echo '{"body":{"type":"read_ok","value":"first","in_reply_to":2}}'
            """ + Wait);
        var first = client.GetAsync(Key, WaitTimeout);
        var second = client.GetAsync(Key, WaitTimeout);
        Assert.Equal("first", Text((await first.WaitAsync(WaitTimeout, Cancel)).Value));
        Assert.Equal("second", Text((await second.WaitAsync(WaitTimeout, Cancel)).Value));
    }

    [Fact]
    public async Task A_program_that_dies_leaves_what_it_had_unknown_and_its_last_words()
    {
        await using var client = Connect(Ready + "read l; echo 'KeyError: no such key' >&2; exit 3");
        var put = await client.PutAsync(Key, Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal(Outcome.Unknown, put.Outcome);
        Wording.Hold(put.Reason);
        var late = await client.PutAsync(Key, Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal(Outcome.Failed, late.Outcome);
        Wording.Hold(late.Reason);
        Wording.Hold(client.Fault);
    }

    [Fact]
    public async Task A_stray_line_is_blamed_and_does_no_harm()
    {
        await using var client = Connect(
            Ready + """read l; echo hello; echo '{"body":{"type":"write_ok","in_reply_to":2}}'""" + Wait);
        Assert.Equal(
            Outcome.Ok, (await client.PutAsync(Key, Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel)).Outcome);
        Wording.Hold(client.Fault);
    }

    [Theory]
    [InlineData("yes nonsense")]
    [InlineData("tr '\\0' x </dev/zero")]
    [InlineData("""yes '{"body":{"type":"read_ok","in_reply_to":2}}'""")]
    public async Task A_program_that_floods_is_ended_and_the_write_it_had_is_unknown(string flood)
    {
        await using var client = Connect(Ready + "read l; " + flood);
        var put = await client.PutAsync(Key, Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal((Outcome.Unknown, "the client program ended"), (put.Outcome, put.Reason));
        Assert.Contains("which is not a reply", client.Fault, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_program_that_says_nothing_is_blamed_and_nothing_counts_as_sent()
    {
        await using var client = new ExecClient(Options("cat >/dev/null"), TimeSpan.FromMilliseconds(100));
        var put = await client.PutAsync(Key, Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal(Outcome.Failed, put.Outcome);
        Wording.Hold(put.Reason);
        Wording.Hold(client.Fault);
    }

    [Fact]
    public async Task An_answer_that_never_comes_leaves_a_write_unknown_at_its_deadline()
    {
        await using var client = Connect(
            Ready + """read l; echo '{"body":{"type":"write_ok","in_reply_to":2}}'""" + Wait);

        // Waits for the program, because a write that times out before it is sent has failed.
        _ = await client.PutAsync(Key, Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel);
        var put = await client.PutAsync(Key, Key, TimeSpan.FromSeconds(3)).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal(Outcome.Unknown, put.Outcome);
        Wording.Hold(put.Reason);
        var limit = TimeSpan.FromMilliseconds(100);
        Assert.Equal(
            Outcome.Failed, (await client.GetAsync(Key, limit).WaitAsync(WaitTimeout, Cancel)).Outcome);
    }

    [Fact]
    public async Task A_program_that_does_not_end_with_its_input_is_ended_with_all_that_it_started()
    {
        var file = Path.GetTempFileName();
        try
        {
            // The reply to the read proves that the program has started its child and received the write.
            const string Reply = """read l; read l; echo '{"body":{"type":"read_ok","value":"v","in_reply_to":3}}'""";
            var client = Connect($"sleep 600 & echo $! $$ >{file}; trap '' TERM; {Ready}{Reply}; wait");
            var put = client.PutAsync(Key, Key, WaitTimeout);
            Assert.Equal(Outcome.Ok, (await client.GetAsync(Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel)).Outcome);
            var pids = (await File.ReadAllTextAsync(file, Cancel)).Trim().Split(' ')
                .Select(pid => int.Parse(pid, CultureInfo.InvariantCulture)).ToList();
            Assert.Equal(2, pids.Count(pid => ProcessIdentity.StartToken(pid) is not null));

            await client.DisposeAsync().AsTask().WaitAsync(WaitTimeout, Cancel);

            Assert.Equal(Outcome.Unknown, (await put.WaitAsync(WaitTimeout, Cancel)).Outcome);

            // A killed process exits only when it is next scheduled, and the client cannot wait for a grandchild.
            pids.ForEach(ProcessEnd.AssertSoon);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("\n", false)]
    public async Task A_program_is_ended_when_we_have_gone_without_a_goodbye(string last, bool isEnded)
    {
        using var program = Process.Start("sleep", "600");
        try
        {
            using var guard = Process.Start(ExecGuard.StartInfo(program.Id))!;
            await guard.StandardInput.WriteAsync(last);
            guard.StandardInput.Close();
            await guard.WaitForExitAsync(Cancel).WaitAsync(WaitTimeout, Cancel);
            if (isEnded)
            {
                await program.WaitForExitAsync(Cancel).WaitAsync(WaitTimeout, Cancel);
            }

            Assert.Equal(isEnded, program.HasExited);
        }
        finally
        {
            program.Kill();
        }
    }

    [Theory]
    [InlineData("no-such-program-anywhere")]
    [InlineData("./no-such-program")]
    [InlineData(null)]
    public void A_missing_program_is_named_in_one_line(string? program)
    {
        var refusal = Assert.Throws<ExternalClientException>(
            () => ClientKind.Exec.Connect(Options("") with { Program = program }));
        Wording.Hold(refusal.Message);
        Assert.DoesNotContain('\n', refusal.Message);
    }

    [Fact]
    public async Task An_error_in_answer_to_init_ends_the_client_with_its_text()
    {
        await using var client = Connect(
            """read l; echo '{"body":{"type":"error","code":13,"text":"bad login","in_reply_to":1}}'""" + Wait);
        Assert.Equal(
            Outcome.Failed, (await client.PutAsync(Key, Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel)).Outcome);
        Wording.Hold(client.Fault);
    }

    [Fact]
    public async Task An_absent_key_is_no_failed_condition_where_it_was_expected_to_be_absent()
    {
        await using var client = Connect(
            Ready + """read l; echo '{"body":{"type":"error","code":20,"in_reply_to":2}}'""" + Wait);
        var swapped = await client.PutIfAbsentAsync(Key, Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel);
        Assert.Equal(Outcome.Failed, swapped.Outcome);
    }

    [Fact]
    public void Bytes_come_back_as_they_were_and_text_is_readable_on_the_way()
    {
        Assert.Equal("\"text, ü\"", Written("text, ü"u8.ToArray()));
        Assert.Equal("\"base64:AP8=\"", Written([0, 255]));
        Assert.Equal("\"base64:YmFzZTY0Og==\"", Written("base64:"u8.ToArray()));
        var texts = Gen.String[0, 30].Select(text => Encoding.UTF8.GetBytes("base64:" + text));
        Gen.OneOf(Gen.Byte.Array[0, 100], texts).Sample(bytes =>
        {
            var line = Encoding.UTF8.GetBytes(
                $$$"""{"body":{"in_reply_to":7,"value":{{{Written(bytes)}}},"type":"read_ok"}}""");
            var reply = ExecMessages.Read(line);
            return reply.To == 7 && reply.Done == RequestKind.Get
                && reply.Value!.Value.Span.SequenceEqual(bytes);
        }, iter: 1_000);
    }

    [Theory]
    [InlineData("5", "5")]
    [InlineData("[1, {\"a\": 2}]", "[1, {\"a\": 2}]")]
    [InlineData("\"a\\u0041\"", "aA")]
    public void A_value_that_is_no_text_stands_for_its_own_json(string json, string expected) =>
        Assert.Equal(expected, Text(ExecMessages.Read(
            Encoding.UTF8.GetBytes($$$"""{"body":{"value":{{{json}}},"in_reply_to":2}}""")).Value!.Value));

    [Theory]
    [InlineData("""{"body":{"type":"txn_ok","in_reply_to":2,"txn":[["r","b",[]]]}}""",
        "in order; expected 2 steps, got 1")]
    [InlineData("""{"body":{"type":"txn_ok","in_reply_to":2}}""", "in order; expected 2 steps, got 0")]
    [InlineData("""{"body":{"type":"txn_ok","in_reply_to":2,"txn":[["r","b",[]],["append","a",1]]}}""",
        "in order; got")]
    [InlineData("""{"body":{"type":"txn_ok","in_reply_to":2,"txn":[["append","a",1],["r","b","1"]]}}""",
        "a list or null")]
    [InlineData("""{"body":{"type":"ok","in_reply_to":2}}""", "'txn_ok' or 'error'")]
    [InlineData("""{"body":{"type":"txn_ok","in_reply_to":"2"}}""", "'msg_id' of a request")]
    [InlineData("""{"body":{"type":"txn_ok","in_reply_to":99}}""", "'msg_id' of a request")]
    [InlineData("""{"body":{"type":"txn_ok"}}""", "'msg_id' of a request")]
    [InlineData("""{"body":{"type":"error","in_reply_to":2,"code":"busy"}}""", "'code' of an error")]
    [InlineData("""{"body":{"type":"read_ok","in_reply_to":2,"value":"base64:?"}}""", "followed by valid base64")]
    [InlineData("""{"type":"txn_ok","in_reply_to":2}""", "inside its 'body'")]
    [InlineData("""{"body":{""", "on one line")]
    [InlineData("""{"level":"info"}""", "logs must be written to standard error")]
    public async Task A_wrong_answer_is_blamed_for_the_rule_that_it_breaks(string line, string rule)
    {
        const string abort = """{"body":{"type":"error","in_reply_to":2,"code":14}}""";
        await using var client = Connect(Ready + $"read l; echo '{line}'; echo '{abort}'" + Wait);
        _ = await client.TransactAsync([new(0, "a", 1), new(1, "b")], WaitTimeout).WaitAsync(WaitTimeout, Cancel);
        Assert.Contains(rule, client.Fault, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"value\":null,", 2)]
    [InlineData("", 2)]
    [InlineData("\"value\":\"base64:?\",", 0)]
    public void An_absent_value_is_none_and_a_broken_one_no_answer(string value, long number)
    {
        var reply = ExecMessages.Read(
            Encoding.UTF8.GetBytes($$$"""{"body":{{{{value}}}"type":"read_ok","in_reply_to":2}}"""));
        Assert.Equal(number, reply.To);
        Assert.Null(reply.Value);
    }

    [Theory]
    [InlineData("true", "own")]
    [InlineData("false", "leaders")]
    public async Task Only_a_program_that_offers_local_reads_is_asked_for_them(string offers, string value)
    {
        await using var client = Connect($$$"""
            read l; echo '{"body":{"type":"init_ok","in_reply_to":1,"local_reads":{{{offers}}} }}'
            read l; case $l in *'"local":true'*) v=own ;; *) v=leaders ;; esac
            echo '{"body":{"type":"read_ok","in_reply_to":2,"value":"'$v'"}}'
            """ + Wait);

        var read = await client.ReadReplicaAsync(Key, WaitTimeout).WaitAsync(WaitTimeout, Cancel);

        Assert.Equal((value, value != "own"), (Text(read.Value), read.MayBeForwarded));
    }

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    private static string Written(byte[] bytes)
    {
        var text = new ArrayBufferWriter<byte>();
        using var json = ExecMessages.Writer(text);
        json.WriteStartObject();
        ExecText.Write(json, "v"u8, bytes);
        json.WriteEndObject();
        json.Flush();
        using var document = JsonDocument.Parse(text.WrittenMemory);
        return document.RootElement.GetProperty("v").GetRawText();
    }

    private static IKvClient Connect(string script) => ClientKind.Exec.Connect(Options(script));

    private static ExternalClientOptions Options(string script) =>
        new() { Nodes = [], Seed = 1, Program = "sh", Arguments = ["-c", script] };
}
