namespace Broker.Metadata;

/// <summary>The default limits on the distance between a record's timestamp and the broker's clock.</summary>
internal static class TimestampDefaults
{
    public const long AfterMaxMs = long.MaxValue;
    public const long BeforeMaxMs = long.MaxValue;
}
