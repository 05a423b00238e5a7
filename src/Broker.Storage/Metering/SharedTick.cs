namespace Broker.Storage;

/// <summary>How a component reaches its broker's shared tick.</summary>
internal static class SharedTick
{
    /// <summary>The clock's shared tick. A clock without one, such as a unit test's, is returned as it is.</summary>
    public static TimeProvider Of(TimeProvider time) => (time as ISharedTick)?.Ticks ?? time;
}
