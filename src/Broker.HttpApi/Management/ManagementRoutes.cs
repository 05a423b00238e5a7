using Broker.HttpApi.Errors;
using Broker.Server.Exchanges.Services;
using Broker.Server.Services;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Broker.HttpApi.Management;

/// <summary>
/// The part of RabbitMQ's management API that programs call (decision 0126). Its routes only translate to admin
/// operations. It matches paths itself, because RabbitMQ ignores empty segments, and names contain encoded slashes.
/// </summary>
internal static class ManagementRoutes
{
    private static readonly (string Method, string[] Pattern, Func<ManagementCall, Task> Run)[] All =
    [
        .. from route in ClusterRoutes.All.Concat(HostRoutes.All).Concat(ExchangeRoutes.All).Concat(QueueRoutes.All)
               .Concat(BindingRoutes.All).Concat(PolicyRoutes.All).Concat(DefinitionRoutes.All)
           from path in route.Paths.Split(' ')
           select (route.Method, path.Split('/'), route.Run),
    ];

    public static bool Covers(PathString path) => path.StartsWithSegments("/api", StringComparison.OrdinalIgnoreCase)
        && !path.StartsWithSegments(ApiRoutes.Prefix, StringComparison.OrdinalIgnoreCase);

    public static async Task RunAsync(HttpContext http)
    {
        string target = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0];
        string[] path =
            [.. target.Split('/', StringSplitOptions.RemoveEmptyEntries).Skip(1).Select(Uri.UnescapeDataString)];

        // Flower does not encode the default virtual host, so 'queues//' lists all queues, as it does on RabbitMQ.
        var routes = Array.FindAll(All, route => route.Pattern.Length == path.Length
            && route.Pattern.Zip(path).All(each => each.First[0] == ':' || each.First == each.Second));
        if (routes is [])
        {
            throw new ProblemException(
                501, "NOT_SUPPORTED", $"{http.Request.Path} is not supported.",
                "This broker has RabbitMQ's routes for the overview, virtual hosts, exchanges, queues, bindings, "
                + $"policies, definitions and health checks. Its own API is under {ApiRoutes.Prefix}.");
        }

        string method = HttpMethods.IsHead(http.Request.Method) ? HttpMethods.Get : http.Request.Method;
        if (Array.Find(routes, each => each.Method == method) is not (not null, var pattern, var run))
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
            throw KafkaErrors.Of(refusal.KafkaCode, refusal.Message);
        }
        catch (AdminException refusal) when (refusal.Reply == ReplyCode.AccessRefused)
        {
            throw ManagementErrors.Of(401, "not_authorised", refusal.Message);
        }
    }
}

/// <param name="Paths">Separated by spaces. A segment that starts with a colon is a parameter.</param>
internal sealed record ManagementRoute(string Method, string Paths, Func<ManagementCall, Task> Run);
