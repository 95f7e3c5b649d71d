using Testbed.Client;

namespace Testbed.Clients;

/// <summary>
/// Chooses the thread that calls a driver for an operation. A driver is too slow to call while the load generator has
/// other operations to send, but waking a thread takes as long as a fast server does to respond.
/// </summary>
/// <param name="answer">Calls the driver.</param>
/// <param name="end">Completes the operation, whereupon its owner may submit the next.</param>
internal sealed class DriverCalls(Func<KvOperation, Task<ClientAnswer>> answer, Action<KvOperation, ClientAnswer> end)
{
    /// <summary>The instance for which this thread is ending an operation, if it may take on the next.</summary>
    [ThreadStatic]
    private static DriverCalls? _ending;

    [ThreadStatic]
    private static KvOperation? _next;

    public void Begin(KvOperation operation)
    {
        if (operation.IsAlone)
        {
            _ = CarryOutAsync(operation);
        }
        else if (_ending == this && _next is null)
        {
            // This thread is about to become free, so it saves waking another.
            _next = operation;
        }
        else
        {
            _ = Task.Run(() => CarryOutAsync(operation));
        }
    }

    private async Task CarryOutAsync(KvOperation operation)
    {
        var call = answer(operation);

        // If every answer came at once, one client would keep the thread while the others' answers wait for it.
        var takesNext = !call.IsCompleted;
        var result = await call;
        if (!takesNext)
        {
            end(operation, result);
            return;
        }

        _ending = this;
        end(operation, result);
        var next = _next;
        _ending = null;
        _next = null;
        if (next is not null)
        {
            _ = CarryOutAsync(next);
        }
    }
}
