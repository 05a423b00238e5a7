using Broker.HttpApi.Errors;
using Broker.Server.Http;
using Microsoft.AspNetCore.Http;

namespace Broker.HttpApi.Pipeline;

/// <summary>Keeps other web sites from using a visitor's browser, network position or credentials.</summary>
internal sealed class BrowserGuard(AllowedHosts hosts)
{
    private const string ContentSecurityPolicy =
        "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; font-src 'self'; "
        + "img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
        + "require-trusted-types-for 'script'";

    public void Check(HttpContext http, bool isApi)
    {
        IHeaderDictionary headers = http.Response.Headers;
        headers.ContentSecurityPolicy = ContentSecurityPolicy;
        headers.XContentTypeOptions = "nosniff";
        headers.CacheControl = "no-store";
        headers["Referrer-Policy"] = "same-origin";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        headers["Cross-Origin-Opener-Policy"] = "same-origin";

        var host = new HostString(http.Request.Headers.Host.ToString());
        if (!hosts.Contains(host.Host, http.Connection.LocalIpAddress))
        {
            throw new ProblemException(
                403, "FOREIGN_HOST", $"'{host.Host}' is not a known name of this broker.",
                "Use the broker's own name or address, or add this one to http.api.allowed.hosts. "
                + "For broker dev, name it with --advertise.");
        }

        if (IsCrossSite(http.Request, host) && (isApi || !IsLink(http.Request)))
        {
            throw new ProblemException(
                403, "CROSS_SITE_REQUEST", "The request comes from a page of another origin.",
                "Call the API from a server or from the broker's own console. A proxy must keep the Host header.");
        }
    }

    // The scheme is not compared, because a proxy may terminate TLS.
    private static bool IsCrossSite(HttpRequest request, HostString host) =>
        request.Headers["Sec-Fetch-Site"].ToString() is not ("" or "same-origin" or "none")
        || request.Headers.Origin.Any(origin => origin?.Split("://") is not ["http" or "https", string authority]
            || !authority.Equals(host.Value, StringComparison.OrdinalIgnoreCase));

    private static bool IsLink(HttpRequest request) =>
        HttpMethods.IsGet(request.Method) && request.Headers["Sec-Fetch-Mode"] == "navigate"
        && request.Headers["Sec-Fetch-Dest"] == "document";
}
