using System.Net;
using Broker.Server.Security;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Broker.Server.Http;

/// <summary>HTTPS with the broker's reloadable certificates.</summary>
internal static class KestrelTls
{
    /// <summary>Does nothing unless <c>http.ssl.enable</c> is set.</summary>
    public static void Configure(ListenOptions listen, HttpSecurity? security)
    {
        if (security?.Tls is not { } tls)
            return;

        // HTTP/2 would multiply the requests that the connection limit allows.
        listen.Protocols = HttpProtocols.Http1;
        listen.UseHttps(new TlsHandshakeCallbackOptions
        {
            OnConnection = context => ValueTask.FromResult(tls.ServerOptions(
                reason => security.Audit.AuthenticationFailed(
                    null, $"{(context.Connection.RemoteEndPoint as IPEndPoint)?.Address}", tls.Name, "SSL", reason))),
        });
    }
}
