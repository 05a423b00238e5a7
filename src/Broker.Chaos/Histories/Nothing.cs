namespace Broker.Chaos.Histories;

/// <summary>The function says it all.</summary>
internal sealed record Nothing : OperationValue
{
    public static Nothing Value { get; } = new();
}
