using Testbed.Client;

namespace Testbed.Tests.Unit.Clients;

/// <summary>A read that stands for an application's, unlike those that prepare or verify a run.</summary>
internal sealed class WorkloadRead : KvOperation
{
    private readonly TaskCompletionSource<KvOperation> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static Task<KvOperation> SendAsync(IKvClient client)
    {
        var read = new WorkloadRead { Key = "k"u8.ToArray(), IsWorkload = true, TimeoutMicros = 30_000_000 };
        client.Submit(read);
        return read._ended.Task;
    }

    protected internal override void OnCompleted() => _ended.SetResult(this);
}
