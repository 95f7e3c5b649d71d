namespace Testbed.Checker;

/// <summary>
/// Maps a key's values to search states. All values that no operation observes share the state <see cref="Unseen"/>.
/// </summary>
internal abstract class SearchStates
{
    /// <summary>The state of any value that is never observed, either directly or after further appends.</summary>
    public const int Unseen = -1;

    /// <summary>Builds the states for a key from the values that its operations observed.</summary>
    public static SearchStates Of(List<HistoryOperation> operations, HistoryTexts? texts)
    {
        var shown = new HashSet<ulong>();
        foreach (var operation in operations)
        {
            if (operation.Kind is HistoryKind.Read or HistoryKind.Cas)
            {
                shown.Add(operation.Kind == HistoryKind.Read ? operation.Value : operation.Expected);
            }
        }

        return operations.Exists(operation => operation.Kind == HistoryKind.Append)
            ? new TextStates(shown, texts)
            : new ValueStates(shown);
    }

    /// <summary>Returns the state for a written or expected value.</summary>
    public abstract int Of(ulong value);

    /// <summary>Returns the state after an append.</summary>
    public abstract int Append(int state, ulong value);

    /// <summary>Returns true if the states are equal, or appends alone can turn the first into the second.</summary>
    public abstract bool LeadsTo(int state, int other);

    private sealed class ValueStates(HashSet<ulong> shown) : SearchStates
    {
        private readonly Dictionary<ulong, int> _states =
            shown.Order().Select((value, state) => (value, state)).ToDictionary(s => s.value, s => s.state);

        public override int Of(ulong value) => _states.GetValueOrDefault(value, Unseen);

        public override int Append(int state, ulong value) => throw new InvalidOperationException();

        public override bool LeadsTo(int state, int other) => state == other;
    }
}
