namespace Broker.Tiering.Stores;

internal enum StoreStatus
{
    Ok,
    NotFound,
    AlreadyExists,

    /// <summary>A network error, a server error or throttling.</summary>
    Unavailable,

    TimedOut,

    /// <summary>The store asks for fewer requests. A <see cref="ResilientStore"/> never returns it.</summary>
    Throttled,

    /// <summary>Wrong credentials, missing permissions or no such bucket.</summary>
    Denied,

    /// <summary>The store rejected the request, or its response is unusable. A retry will not help.</summary>
    Invalid,

    /// <summary>This cluster does not own the prefix, or has not confirmed it yet.</summary>
    NotOwner,
}

/// <param name="Error">Names the operation and the object. Null on success.</param>
internal readonly record struct StoreResult(StoreStatus Status, string? Error = null)
{
    public static StoreResult Ok => default;

    public bool IsOk => Status == StoreStatus.Ok;

    /// <summary>An abandoned attempt may still read the data of this write, so its buffer cannot be reused.</summary>
    public bool MayStillRead { get => field || !IsOk; init; }

    public static StoreResult<T> Of<T>(T value) => new(StoreStatus.Ok, value);

    public static StoreResult Failed(StoreStatus status, string operation, string url, string key, string cause) =>
        new(status, $"cannot {operation} {url}/{key}: {cause}");

    /// <summary>This outcome without a value.</summary>
    public StoreResult<T> As<T>() => new(Status, default!, Error);

    /// <exception cref="StoreException">The call failed.</exception>
    public void ThrowIfFailed()
    {
        if (!IsOk)
            throw new StoreException(this);
    }
}

/// <param name="Value">Set only on success.</param>
internal readonly record struct StoreResult<T>(StoreStatus Status, T Value, string? Error = null)
{
    public bool IsOk => Status == StoreStatus.Ok;

    /// <summary>
    /// The object may exist, but the store does not deliver it. A bucket that spans regions lists the newest objects of
    /// a lost region, and fails in this way until the region is back.
    /// </summary>
    public bool IsUnreadable => Status is StoreStatus.Unavailable or StoreStatus.TimedOut;

    public StoreResult Outcome => new(Status, Error);

    /// <exception cref="StoreException">The call failed.</exception>
    public T OrThrow() => IsOk ? Value : throw new StoreException(Outcome);
}

internal sealed class StoreException(StoreResult result) : IOException(result.Error)
{
    public StoreStatus Status => result.Status;
}
