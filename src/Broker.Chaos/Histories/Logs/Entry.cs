using System.Collections.Immutable;

namespace Broker.Chaos.Histories.Logs;

/// <summary>What a history says of one value of one key.</summary>
internal sealed class Entry(long value)
{
    /// <summary>No offset is known.</summary>
    public const long Nowhere = -1;

    public long Value { get; } = value;

    /// <summary>Where it was found, by the order in which that was told. More than one place is an anomaly.</summary>
    public ImmutableArray<Place> Places { get; private set; } = [];

    public long Offset => Places.IsEmpty ? Nowhere : Places[0].Offset;

    /// <summary>Somebody wanted to send it, whatever came of that.</summary>
    public bool IsSent { get; internal set; }

    /// <summary>
    /// The completion of the operation that sent it; null where that never ended, or is not in the history.
    /// </summary>
    public Operation? Writer { get; internal set; }

    /// <summary>The first operation that polled it and was done.</summary>
    public Operation? Reader { get; internal set; }

    /// <summary>The first operation that polled it, whatever became of that.</summary>
    public Operation? Witness { get; internal set; }

    internal void FoundAt(long offset, Operation teller)
    {
        foreach (Place place in Places)
        {
            if (place.Offset == offset)
            {
                return;
            }
        }

        Places = Places.Add(new Place(offset, this, teller));
    }
}
