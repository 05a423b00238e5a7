using Broker.Server.Configuration;
using Broker.Server.Http;
using Broker.Server.Security;
using Broker.Storage;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Broker.SchemaRegistry.Rest;

/// <summary>What happens around every route: guards, authentication, limits and error responses.</summary>
internal sealed partial class RestPipeline(
    BrokerOptions options, HttpSecurity security, Uri url, Func<RegistryService?> service, ILogger logger)
{
    private const int MaxConcurrentRequests = 256;

    private static readonly TimeSpan TurnTimeout = TimeSpan.FromSeconds(5);

    private readonly HttpAuthenticator _authenticator = new(security, SchemaRegistrySettings.Listener);
    private readonly SemaphoreSlim _turns = new(MaxConcurrentRequests);
    private readonly MemoryBudget _memory =
        new(Math.Max(HeapShare.RegistryRequests.Of(options.Resources), RestCall.MaxBodyBytes * RestCall.BodyCopies));

    private readonly long[] _responses = new long[6];

    /// <summary>The number of responses by status class.</summary>
    public IEnumerable<(string Key, long Value)> Responses =>
        [("2xx", _responses[2]), ("4xx", _responses[4]), ("5xx", _responses[5])];

    private AllowedHosts Hosts => field ??= new(options, url.Host);

    public async Task RunAsync(HttpContext http)
    {
        http.Response.Headers.XContentTypeOptions = "nosniff";
        try
        {
            await CallAsync(http);
        }
        catch (Exception failure)
        {
            if (http.RequestAborted.IsCancellationRequested || failure is ConnectionResetException)
                return;

            RegistryException error = ErrorOf(failure);
            if (http.Response.HasStarted)
            {
                http.Abort();
                return;
            }

            http.Response.StatusCode = error.Status;
            await RestCall.RespondAsync(http, json => ResponseJson.WriteError(json, error));
        }

        Interlocked.Increment(ref _responses[http.Response.StatusCode / 100]);
    }

    private async Task CallAsync(HttpContext http)
    {
        RegistryService registry = service() ?? throw RegistryException.Unavailable();
        RefuseWebPages(http);
        var caller = new CallContext(
            await _authenticator.AuthenticateAsync(http), HttpAuthenticator.AddressOf(http),
            SchemaRegistrySettings.Listener, "", http.RequestAborted);
        if (!await _turns.WaitAsync(TurnTimeout, http.RequestAborted))
        {
            throw new RegistryException(
                RegistryException.Overloaded, $"This broker serves {MaxConcurrentRequests} requests. Retry shortly.");
        }

        ConnectionUse connection = http.Features.GetRequiredFeature<ConnectionUse>();
        try
        {
            connection.IsBusy = true;
            using var call = new RestCall(http, _memory);
            await new RestRoutes(call, caller, registry).RunAsync();
        }
        finally
        {
            connection.IsBusy = false;
            _turns.Release();
        }
    }

    // A page must not use a visitor's network position or credentials. DNS rebinding fails at a login or TLS.
    private void RefuseWebPages(HttpContext http)
    {
        IHeaderDictionary headers = http.Request.Headers;
        if (headers.Origin.Count > 0 || headers["Sec-Fetch-Site"].ToString() is "cross-site" or "same-site")
            throw new RegistryException(403, "Web pages cannot call the schema registry. Call it from a server.");

        string host = new HostString(headers.Host.ToString()).Host;
        bool needsLogin = security.Options.RequiresAuthentication && headers.Authorization.Count > 0;
        if (!needsLogin && security.Tls is null && !Hosts.Contains(host, http.Connection.LocalIpAddress))
        {
            throw new RegistryException(
                403, $"'{host}' is not a known name of this broker. Add it to http.api.allowed.hosts"
                + " (for broker dev, name it with --advertise).");
        }
    }

    private RegistryException ErrorOf(Exception failure)
    {
        switch (failure)
        {
            case RegistryException known:
                return known;
            case UnauthenticatedException login:
                return new(40101, $"{login.Message} {login.Remedy}");
            case BadHttpRequestException bad:
                return new(bad.StatusCode, bad.Message);
            case OperationCanceledException:
                return RegistryException.Unavailable();
            default:
                LogFailure(failure);
                return new(RegistryException.StoreError, "The request failed. See the broker's log.");
        }
    }

    [LoggerMessage(LogLevel.Error, "A schema registry request failed")]
    private partial void LogFailure(Exception failure);
}
