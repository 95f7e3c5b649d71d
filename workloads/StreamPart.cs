namespace Testbed.Workloads;

/// <summary>
/// What one of several generators carries out of a stream. Each record belongs to one of them, by its number,
/// so that every key has one client and one clock. All of them draw the whole stream: its operations, and
/// when they come, are the same however many share it.
/// </summary>
/// <param name="part">Which generator this is, from 0.</param>
public sealed class StreamPart(IOperationStream stream, int part = 0, int parts = 1)
{
    /// <summary>So many operations of others in a row: this part has none.</summary>
    private const int MaxPassed = 1_000_000;

    private WorkloadOperation _next;
    private bool _isDrawn;

    /// <summary>True when the next operation belongs to another part; then it is passed over.</summary>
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

    /// <summary>The next operation of the stream; of this part where nothing was to be passed over.</summary>
    public WorkloadOperation Next()
    {
        if (!_isDrawn)
        {
            return stream.Draw();
        }

        _isDrawn = false;
        return _next;
    }

    /// <summary>Passes over the operations of others; false when none of this part is to be expected.</summary>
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
