using System.Globalization;

namespace Broker.Model;

/// <summary>A broker's id, unique in its cluster (Kafka's <c>node.id</c>).</summary>
public readonly record struct BrokerId(int Value) : IComparable<BrokerId>
{
    public static bool operator <(BrokerId left, BrokerId right) => left.Value < right.Value;
    public static bool operator >(BrokerId left, BrokerId right) => left.Value > right.Value;
    public static bool operator <=(BrokerId left, BrokerId right) => left.Value <= right.Value;
    public static bool operator >=(BrokerId left, BrokerId right) => left.Value >= right.Value;

    /// <summary>No broker: -1, as in the Kafka protocol.</summary>
    public static readonly BrokerId None = new(-1);

    public int CompareTo(BrokerId other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}
