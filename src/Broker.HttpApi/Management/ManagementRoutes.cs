using Broker.HttpApi.Errors;
using Broker.Server.Exchanges.Services;
using Broker.Server.Services;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Broker.HttpApi.Management;

/// <summary>
/// The part of RabbitMQ's management API that programs call (docs/design/other-protocols.md). Its routes only translate
/// to admin operations. It matches paths itself, because RabbitMQ ignores empty segments, and names contain encoded
/// slashes.
/// </summary>
internal static class ManagementRoutes
{
    private static readonly Route[] All =
    [
        .. from route in ClusterRoutes.All.Concat(HostRoutes.All).Concat(ExchangeRoutes.All).Concat(QueueRoutes.All)
               .Concat(BindingRoutes.All).Concat(PolicyRoutes.All).Concat(DefinitionRoutes.All)
           from path in route.Paths.Split(' ')
           select new Route(route.Method, path.Split('/'), route.Run),
    ];

    public static IEnumerable<string> Names => All.Select(NameOf);

    public static bool Covers(PathString path) => path.StartsWithSegments("/api", StringComparison.OrdinalIgnoreCase)
        && !path.StartsWithSegments(ApiRoutes.Prefix, StringComparison.OrdinalIgnoreCase);

    /// <summary>The method and the pattern of the request's route; null if it has none.</summary>
    public static string? NameOf(HttpContext http) =>
        Match(PathOf(http)).Where(each => each.Method == MethodOf(http)).Select(NameOf).FirstOrDefault();

    public static async Task RunAsync(HttpContext http)
    {
        string[] path = PathOf(http);
        Route[] routes = Match(path);
        if (routes is [])
        {
            throw new ProblemException(
                501, "NOT_SUPPORTED", $"{http.Request.Path} is not supported.",
                "This broker has RabbitMQ's routes for the overview, virtual hosts, exchanges, queues, bindings, "
                + $"policies, definitions and health checks. Its own API is under {ApiRoutes.Prefix}.");
        }

        if (Array.Find(routes, each => each.Method == MethodOf(http)) is not (_, var pattern, var run))
        {
            http.Response.Headers.Allow = string.Join(", ", routes.Select(each => each.Method));
            http.Response.StatusCode = StatusCodes.Status405MethodNotAllowed;
            return;
        }

        try
        {
            await run(new(ApiCall.Of(http), pattern.Zip(path).Where(at => at.First[0] == ':').ToDictionary()));
        }
        catch (ReplyException refusal)
        {
            throw KafkaErrors.Of(refusal.Result);
        }
        catch (AdminException refusal) when (refusal.Reply == ReplyCode.AccessRefused)
        {
            throw ManagementErrors.Of(401, "not_authorised", refusal.Message);
        }
    }

    private static string NameOf(Route route) => $"{route.Method} {string.Join('/', route.Pattern)}";

    private static string MethodOf(HttpContext http) =>
        HttpMethods.IsHead(http.Request.Method) ? HttpMethods.Get : http.Request.Method;

    private static string[] PathOf(HttpContext http)
    {
        string target = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0];
        return [.. target.Split('/', StringSplitOptions.RemoveEmptyEntries).Skip(1).Select(Uri.UnescapeDataString)];
    }

    // Flower does not encode the default virtual host, so 'queues//' lists all queues, as it does on RabbitMQ.
    private static Route[] Match(string[] path) => Array.FindAll(All, route => route.Pattern.Length == path.Length
        && route.Pattern.Zip(path).All(each => each.First[0] == ':' || each.First == each.Second));

    private sealed record Route(string Method, string[] Pattern, Func<ManagementCall, Task> Run);
}

/// <param name="Paths">Separated by spaces. A segment that starts with a colon is a parameter.</param>
internal sealed record ManagementRoute(string Method, string Paths, Func<ManagementCall, Task> Run);
