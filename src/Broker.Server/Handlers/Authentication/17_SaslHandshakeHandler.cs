using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;

namespace Broker.Server.Handlers.Authentication;

/// <summary>SaslHandshake, versions 0 and 1. On an authenticated connection it starts re-authentication.</summary>
internal sealed class SaslHandshakeHandler()
    : MessageHandler<SaslHandshakeRequest, SaslHandshakeResponse>(ApiKey.SaslHandshake)
{
    protected override ValueTask<bool> AnswerAsync(
        Exchange<SaslHandshakeRequest, SaslHandshakeResponse> exchange, RequestContext context)
    {
        SaslHandshakeResponse response = exchange.Response;
        response.ErrorCode = ErrorCode.IllegalSaslState;
        if (context.Session.Sasl is { } sasl)
        {
            response.ErrorCode = sasl.Begin(exchange.Request.Mechanism, usesRawMessages: context.Version == 0);
            foreach (string mechanism in sasl.Mechanisms)
                response.Mechanisms.Add(mechanism);
            if (response.ErrorCode != ErrorCode.None)
                context.Session.End();
        }

        return ValueTask.FromResult(true);
    }
}
