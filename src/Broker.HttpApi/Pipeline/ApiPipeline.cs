using System.Globalization;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Management;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Http;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Listings;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Broker.HttpApi.Pipeline;

/// <summary>What happens around every route: guards, authentication, limits and error responses.</summary>
internal sealed partial class ApiPipeline(HttpApiHost host) : IAsyncDisposable
{
    public const string LogCategory = "Broker.Http";

    private const int MaxClientIdLength = 256;

    private readonly BrowserGuard _guard = new(new AllowedHosts(host.Node().Options, host.Bind.Host));
    private readonly RequestAdmission _admission = new(new(
        host.Node().Options.HttpApi, host.Node().Options.Resources, host.Node().Options.Connections.MaxConnections));
    private readonly ListingMemory _listings =
        new(HeapShare.Listings.BytesOf(host.Node().Options.Resources), TimeProvider.System);
    private readonly ILogger _logger = host.Loggers.CreateLogger(LogCategory);
    private readonly ClientPool _clients = new();

    public async Task RunAsync(HttpContext http, RequestDelegate next)
    {
        try
        {
            bool isApi = http.Request.Path.StartsWithSegments("/api", StringComparison.OrdinalIgnoreCase);
            _guard.Check(http, isApi);
            bool isCall = isApi && http.GetEndpoint()?.Metadata.GetMetadata<IAllowAnonymous>() is null;
            if (IsManagement(http))
            {
                // RabbitMQ's tools always send credentials, which an open cluster ignores over AMQP too.
                if (!host.Node().Options.Security.RequiresAuthentication)
                    http.Request.Headers.Authorization = default;
                next = ManagementRoutes.RunAsync;
            }

            await (isCall ? CallAsync(http, next) : next(http));
            if (http.Response is { HasStarted: false, StatusCode: >= 400 })
                await WriteAsync(http, RoutingProblem(http));
        }
        catch (Exception failure)
        {
            if (http.RequestAborted.IsCancellationRequested || failure is ConnectionResetException)
                return;
            Problem? problem = Problem.From(failure);
            if (problem is null)
                LogFailure(http.GetEndpoint()?.DisplayName, failure);
            if (http.Response.HasStarted)
            {
                http.Abort();
                return;
            }

            if (failure is ProblemException { RetryAfter.TotalSeconds: var seconds })
                http.Response.Headers.RetryAfter = Math.Ceiling(seconds).ToString(CultureInfo.InvariantCulture);
            problem ??= Problem.Of(500, "UNKNOWN_SERVER_ERROR", "The request failed.", "See the broker's log.");
            await WriteAsync(http, problem);
        }
    }

    public ValueTask DisposeAsync() => _clients.DisposeAsync();

    private bool IsManagement(HttpContext http) =>
        ManagementRoutes.Covers(http.Request.Path) && host.Node().Options.HttpApi.ServesRabbitMq;

    private async Task CallAsync(HttpContext http, RequestDelegate next)
    {
        BrokerNode node = host.Node();
        if (!node.IsReady)
            throw NotReady();
        using CancellationTokenRegistration closing =
            node.Clients.Closed.UnsafeRegister(static state => ((HttpContext)state!).Abort(), http);
        Principal principal = await HttpAuthentication.AuthenticateAsync(http, node);
        RouteParameters.Prepare(http);
        var context = new CallContext(
            principal, HttpAuthentication.AddressOf(http), ClientIdOf(http), BrokerAddresses.TunnelListener,
            http.RequestAborted);
        var call = new ApiCall(http, node, context, _clients, _admission);
        http.Features.Set(call);
        await (RouteListings.IsListing(http, IsManagement(http)) ? ListAsync(call, next) : ServeAsync(call, next));
    }

    // A listing waits for its memory before it takes a turn, so that it keeps no other request waiting.
    private async Task ListAsync(ApiCall call, RequestDelegate next)
    {
        // From then on the listing accounts for the response, and a slow reader must not hold the memory for records.
        call.Http.Response.OnStarting(() =>
        {
            call.ReleaseMemory();
            return Task.CompletedTask;
        });
        try
        {
            await HttpListing.RunAsync(
                call.Http, _listings, call.Services.ListingSizes.OfOperation, () => ServeAsync(call, next));
        }
        catch (ListingRefusedException refusal)
        {
            throw ProblemException.Overloaded(refusal.Message);
        }
    }

    private async Task ServeAsync(ApiCall call, RequestDelegate next)
    {
        HttpContext http = call.Http;
        ConnectionUse connection = http.Features.GetRequiredFeature<ConnectionUse>();
        await _admission.EnterAsync(http.RequestAborted);
        var listed = ListedConnection.Begin(http, call.Services, call.Context);
        try
        {
            connection.IsBusy = true;
            await next(http);
        }
        catch (Exception failure) when (call.HasLease && Problem.From(failure) is not { Status: < 500 })
        {
            call.Lease.Retire();
            throw;
        }
        finally
        {
            connection.IsBusy = false;
            listed.End();
            call.End();
        }
    }

    public static ProblemException NotReady() =>
        new(503, "NOT_READY", "This broker is starting, stopping or a standby.", "Retry, or use another broker.")
        {
            RetryAfter = TimeSpan.FromSeconds(1),
        };

    private static string ClientIdOf(HttpContext http) => http.Request.Headers["X-Client-Id"].ToString() switch
    {
        "" => "http",
        { Length: <= MaxClientIdLength } id => id,
        _ => throw ProblemException.Invalid("X-Client-Id is too long.", $"Use up to {MaxClientIdLength} characters."),
    };

    private static Problem RoutingProblem(HttpContext http) => http.Response.StatusCode switch
    {
        404 => Problem.Of(
            404, "NOT_FOUND", $"There is no route {http.Request.Path}.",
            ManagementRoutes.Covers(http.Request.Path)
                ? $"{KafkaErrors.InvalidRemedy} RabbitMQ's routes need {HttpApiSettings.RabbitMq.Key}=true."
                : KafkaErrors.InvalidRemedy),
        405 => Problem.Of(
            405, "METHOD_NOT_ALLOWED", $"This route does not support {http.Request.Method}.",
            $"Use {http.Response.Headers.Allow}."),
        415 => Problem.From(JsonBody.NotJson())!,
        int status => Problem.Of(status, "INVALID_REQUEST", "The request was refused.", KafkaErrors.InvalidRemedy),
    };

    private Task WriteAsync(HttpContext http, Problem problem)
    {
        if (IsManagement(http))
            return ManagementErrors.WriteAsync(http, problem);
        http.Response.StatusCode = problem.Status;
        return http.Response.WriteAsJsonAsync(problem, ApiJson.ForResponse<Problem>(http), Problem.MediaType);
    }

    [LoggerMessage(LogLevel.Error, "{Route} failed")]
    private partial void LogFailure(string? route, Exception failure);
}
