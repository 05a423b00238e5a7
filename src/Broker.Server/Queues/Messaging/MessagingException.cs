using Broker.Protocol;
using Broker.Server.Routing;

namespace Broker.Server.Queues.Messaging;

/// <summary>A refusal or failure that an adapter translates into an error of its protocol.</summary>
internal sealed class MessagingException(RouteError error) : Exception(error.Message)
{
    public MessagingException(ErrorCode code, string message)
        : this(new RouteError(code, message))
    {
    }

    public RouteError Error => error;

    public static void ThrowIf(RouteError? error)
    {
        if (error is not null)
            throw new MessagingException(error);
    }
}
