using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;

namespace Broker.Server.Handlers.Authentication;

/// <summary>SaslAuthenticate, versions 0 to 2. A failure closes the connection after the response.</summary>
internal sealed class SaslAuthenticateHandler()
    : MessageHandler<SaslAuthenticateRequest, SaslAuthenticateResponse>(ApiKey.SaslAuthenticate)
{
    protected override bool KeepsFrame(in RequestContext context) => true;

    protected override async ValueTask<bool> AnswerAsync(
        Exchange<SaslAuthenticateRequest, SaslAuthenticateResponse> exchange, RequestContext context)
    {
        SaslAuthenticateResponse response = exchange.Response;
        if (context.Session.Sasl is not { } sasl)
        {
            (response.ErrorCode, response.ErrorMessage) = (ErrorCode.IllegalSaslState, "This listener has no SASL.");
            return true;
        }

        (response.ErrorCode, response.ErrorMessage, response.AuthBytes) =
            await sasl.StepAsync(exchange.Request.AuthBytes);
        if (response.ErrorCode != ErrorCode.None)
            context.Session.End();
        else if (context.Version >= 1)
            response.SessionLifetimeMs = (long)sasl.Lifetime.TotalMilliseconds;
        return true;
    }
}
