using System.Collections;

namespace Broker.Chaos.Histories.Logs;

/// <summary>Consecutive places of a log, by offset.</summary>
internal readonly struct PlaceRange(KeyLog log, int start, int count) : IReadOnlyList<Place>
{
    public int Count => count;

    public int Length => count;

    public bool IsEmpty => count == 0;

    public Place this[int index] =>
        (uint)index < count ? log.PlaceAt(start + index) : throw new ArgumentOutOfRangeException(nameof(index));

    public IEnumerator<Place> GetEnumerator()
    {
        for (int index = 0; index < count; index++)
            yield return this[index];
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
