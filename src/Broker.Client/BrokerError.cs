using Broker.Client.Moving;
using Broker.Protocol;

namespace Broker.Client;

/// <summary>What a program can do after an exception of the SDK, whatever its type.</summary>
/// <param name="IsRetriable">The same call may succeed later. The SDK has already retried it until its timeout.</param>
/// <param name="IsOutcomeUnknown">
/// The call may have taken effect, so repeating it could do its work twice. If false, it is safe to repeat.
/// </param>
/// <example><code>catch (Exception e) when (BrokerError.Of(e) is { IsRetriable: true })</code></example>
public sealed record BrokerError(bool IsRetriable, bool IsOutcomeUnknown)
{
    private const string Key = "Broker.Client.BrokerError";

    /// <summary>Null for an exception that does not report a failed call, such as an invalid argument.</summary>
    public static BrokerError? Of(Exception error) => error switch
    {
        null => throw new ArgumentNullException(nameof(error)),
        _ when error.Data[Key] is BrokerError marked => marked,
        RequestException failed => new(failed.IsRetriable, failed.IsOutcomeUnknown),
        UnreachableException => new(IsRetriable: true, IsOutcomeUnknown: true),
        SerdeUnavailableException => new(IsRetriable: true, IsOutcomeUnknown: false),
        RecordDeserializationException or NoRoomException => new(IsRetriable: false, IsOutcomeUnknown: false),

        // The handler may have done a part of its work, and an unreadable response may report a success.
        RemoteHandlerException or ProtocolException => new(IsRetriable: false, IsOutcomeUnknown: true),
        IClassifiedException own => own.Error,
        _ => null,
    };

    /// <summary>Classifies an exception whose type does not show this.</summary>
    internal T Mark<T>(T error)
        where T : Exception
    {
        error.Data[Key] = this;
        return error;
    }
}

/// <summary>An exception of another package of the SDK.</summary>
internal interface IClassifiedException
{
    BrokerError Error { get; }
}
