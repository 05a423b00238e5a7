namespace Broker.Protocol;

/// <summary>The body of a response.</summary>
internal interface IResponse : IMessagePart
{
    ApiKey ApiKey { get; }

    /// <summary>Sets the quota throttle time, if the response has one.</summary>
    void SetThrottleTime(int milliseconds)
    {
    }

    /// <summary>Calls the action for each error code in the response other than None, at any depth.</summary>
    void ForEachError(Action<ErrorCode> action)
    {
    }
}
