namespace Broker.Storage;

/// <summary>A clock whose periodic timers can share one wake-up (docs/decisions/0127).</summary>
public interface ISharedTick
{
    /// <summary>For periodic work, which needs no exact timer.</summary>
    TimeProvider Ticks { get; }
}

/// <summary>How every component reaches its broker's shared tick.</summary>
public static class SharedTick
{
    /// <summary>The clock's shared tick. A clock without one, such as a unit test's, is returned as it is.</summary>
    public static TimeProvider Of(TimeProvider time) => (time as ISharedTick)?.Ticks ?? time;
}
