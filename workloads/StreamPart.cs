namespace Testbed.Workloads;

/// <summary>
/// One load generator's share of an operation stream. Records are assigned to generators by number, so all operations
/// on a key use one client and one clock. Every generator draws the whole stream, so the operations and their timing do
/// not depend on the number of generators.
/// </summary>
/// <param name="part">The zero-based index of this generator.</param>
public sealed class StreamPart(IOperationStream stream, int part = 0, int parts = 1)
{
    /// <summary>
    /// The maximum number of consecutive operations to skip before concluding that the stream has no operations for
    /// this load generator.
    /// </summary>
    private const int MaxPassed = 1_000_000;

    private WorkloadOperation _next;
    private bool _isDrawn;

    /// <summary>Skips the next operation if it belongs to another generator. Returns true if it was skipped.</summary>
    public bool PassOver()
    {
        if (parts == 1)
        {
            return false;
        }

        if (!_isDrawn)
        {
            _next = stream.Draw();
        }

        _isDrawn = _next.Key % parts == part;
        return !_isDrawn;
    }

    /// <summary>
    /// Returns the next operation. It belongs to this generator if <c>PassOver</c> has just returned false.
    /// </summary>
    public WorkloadOperation Next()
    {
        if (!_isDrawn)
        {
            return stream.Draw();
        }

        _isDrawn = false;
        return _next;
    }

    /// <summary>Skips to this generator's next operation. Returns false if none is found within the limit.</summary>
    public bool SkipToOwn()
    {
        for (var passed = 0; passed < MaxPassed; passed++)
        {
            if (!PassOver())
            {
                return true;
            }
        }

        return false;
    }
}
