namespace Broker.Client;

/// <summary>
/// An <see cref="IAsyncSerde{T}"/> can't use a service that it needs, such as a schema registry. The record is not at
/// fault: consumers and hosted handlers retry it without limit, and never skip or dead-letter it. A send fails.
/// </summary>
public sealed class SerdeUnavailableException(string message, Exception? inner = null)
    : BrokerException(message, inner)
{
    /// <summary>Whether an error is of this type or was caused by one.</summary>
    internal static bool IsCauseOf(Exception? error) => error switch
    {
        null => false,
        SerdeUnavailableException => true,
        AggregateException several => several.InnerExceptions.Any(IsCauseOf),
        _ => IsCauseOf(error.InnerException),
    };
}
