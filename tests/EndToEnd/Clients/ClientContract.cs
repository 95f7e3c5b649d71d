using System.Text;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Operations;

namespace Testbed.Tests.EndToEnd.Clients;

/// <summary>What an operation means, whichever store carries it out.</summary>
internal static class ClientContract
{
    // Long enough for a server to start: what is submitted before it serves waits.
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);

    public static async Task HoldsAsync(IKvClient client, bool canScan, bool canCompareAndSet = true)
    {
        await CanReadWhatWasWrittenAsync(client);
        if (canCompareAndSet)
        {
            await CanCompareAndSetAsync(client);
        }

        await CanCarryOutManyAtOnceAsync(client);
        if (client is IBatchClient { AcceptsBatches: true })
        {
            await CanWriteBatchesAsync(client);
        }

        if (canScan)
        {
            await CanScanAsync(client);
        }
    }

    private static async Task CanReadWhatWasWrittenAsync(IKvClient client)
    {
        Assert.Equal(Outcome.NotFound, (await client.GetAsync(Bytes("absent"), WaitTimeout)).Outcome);
        byte[][] values = [Bytes("text, ü"), [0, 255, 10, 13], Bytes("base64:"), [], new byte[100_000]];
        foreach (var value in values)
        {
            await SucceedsAsync(client.PutAsync(Bytes("key"), value, WaitTimeout));
            await HasAsync(client, Bytes("key"), value);
        }

        byte[] odd = [1, 254, 0, 32];
        await SucceedsAsync(client.PutAsync(odd, odd, WaitTimeout));
        await HasAsync(client, odd, odd);

        await SucceedsAsync(client.DeleteAsync(Bytes("key"), WaitTimeout));
        Assert.Equal(Outcome.NotFound, (await client.GetAsync(Bytes("key"), WaitTimeout)).Outcome);
        Assert.True((await client.DeleteAsync(Bytes("key"), WaitTimeout)).Outcome is Outcome.Ok or Outcome.NotFound);
    }

    private static async Task CanWriteBatchesAsync(IKvClient client)
    {
        await SendAsync(RequestKind.Put, "old", "batch1", "batch2", "batch3");
        await SendAsync(RequestKind.Put, "new", "batch0", "batch1", "batch4");
        await SendAsync(RequestKind.Delete, "", "batch3", "batch5");

        await HasAsync(client, Bytes("batch1"), Bytes("new"));
        await HasAsync(client, Bytes("batch2"), Bytes("old"));
        await HasAsync(client, Bytes("batch4"), Bytes("new"));
        Assert.Equal(Outcome.NotFound, (await client.GetAsync(Bytes("batch3"), WaitTimeout)).Outcome);
        await SendAsync(RequestKind.Delete, "", "batch0", "batch1", "batch2", "batch4");

        async Task SendAsync(RequestKind kind, string value, params string[] keys)
        {
            KvEntry[] records = [.. keys.Select(key => new KvEntry(Bytes(key), Bytes(value)))];
            var answer = await new BatchWrite(kind, records, WaitTimeout).SendAsync(client);
            Assert.True(answer.Outcome == Outcome.Ok, answer.Reason);
        }
    }

    private static async Task CanCompareAndSetAsync(IKvClient client)
    {
        var (key, one, two) = (Bytes("swapped"), Bytes("1"), Bytes("2"));
        Assert.Equal(
            Outcome.PreconditionFailed, (await client.CompareAndSetAsync(key, one, two, WaitTimeout)).Outcome);
        await SucceedsAsync(client.PutIfAbsentAsync(key, one, WaitTimeout));
        Assert.Equal(Outcome.PreconditionFailed, (await client.PutIfAbsentAsync(key, two, WaitTimeout)).Outcome);
        Assert.Equal(
            Outcome.PreconditionFailed, (await client.CompareAndSetAsync(key, two, two, WaitTimeout)).Outcome);
        await HasAsync(client, key, one);
        await SucceedsAsync(client.CompareAndSetAsync(key, one, two, WaitTimeout));
        await HasAsync(client, key, two);
    }

    private static async Task CanCarryOutManyAtOnceAsync(IKvClient client)
    {
        var keys = Enumerable.Range(0, 500).Select(i => Bytes($"many{i:D3}")).ToArray();
        await Task.WhenAll(keys.Select(key => SucceedsAsync(client.PutAsync(key, key, WaitTimeout))));
        await Task.WhenAll(keys.Select(key => HasAsync(client, key, key)));
    }

    private static async Task CanScanAsync(IKvClient client)
    {
        var found = await client.ScanAsync(Bytes("many100"), 3, WaitTimeout);
        Assert.Equal(Outcome.Ok, found.Outcome);
        Assert.Equal(["many100", "many101", "many102"], found.Entries!.Select(entry => Text(entry.Key)));
        Assert.All(found.Entries!, entry => Assert.Equal(Text(entry.Key), Text(entry.Value)));
        var all = await client.ScanAsync(default, 10_000, WaitTimeout);
        var keys = all.Entries!.Select(entry => Convert.ToHexString(entry.Key.Span)).ToList();
        Assert.Equal(502, keys.Count);
        Assert.Equal(keys.Order(StringComparer.Ordinal), keys);
    }

    private static async Task SucceedsAsync(Task<KvResult> write)
    {
        var result = await write;
        Assert.True(result.Outcome == Outcome.Ok, $"{result.Outcome}: {result.Reason}");
    }

    private static async Task HasAsync(IKvClient client, byte[] key, byte[] value)
    {
        var found = await client.GetAsync(key, WaitTimeout);
        Assert.True(found.Outcome == Outcome.Ok, $"{found.Outcome}: {found.Reason}");
        Assert.Equal(value, found.Value.ToArray());
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
}
