using System.Collections;

namespace Testbed.Evaluation;

/// <summary>A table that is read when it is first used.</summary>
internal sealed class DeferredRows<T>(Func<IReadOnlyList<T>> read) : IReadOnlyList<T>
{
    private readonly Lazy<IReadOnlyList<T>> rows = new(read);

    public int Count => rows.Value.Count;

    public T this[int index] => rows.Value[index];

    public IEnumerator<T> GetEnumerator() => rows.Value.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
