using Broker.HttpApi.Errors;
using Broker.Server;
using Broker.Server.Http;
using Broker.Server.Security;
using Microsoft.AspNetCore.Http;

namespace Broker.HttpApi.Pipeline;

/// <summary>Authenticates the API's requests, and reports a failure as a problem.</summary>
internal static class HttpAuthentication
{
    public const string Listener = "http";

    public static string AddressOf(HttpContext http) => HttpAuthenticator.AddressOf(http);

    public static async ValueTask<Principal> AuthenticateAsync(HttpContext http, BrokerNode node)
    {
        try
        {
            return await new HttpAuthenticator(node.Context.Security, Listener).AuthenticateAsync(http);
        }
        catch (UnauthenticatedException failure)
        {
            throw new ProblemException(401, "UNAUTHENTICATED", failure.Message, failure.Remedy);
        }
    }
}
