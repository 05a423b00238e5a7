using System.Reflection;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Net.Http.Headers;

namespace Broker.HttpApi.WebConsole;

/// <summary>Serves the console's embedded files. They hold no cluster data, so they need no authentication.</summary>
internal static class ConsoleFiles
{
    private const string Prefix = "assets/";

    private static readonly Dictionary<string, string> ContentTypes = new()
    {
        [".html"] = "text/html; charset=utf-8",
        [".js"] = "text/javascript; charset=utf-8",
        [".css"] = "text/css; charset=utf-8",
        [".svg"] = "image/svg+xml",
    };

    public static void Map(IEndpointRouteBuilder root)
    {
        Assembly assembly = typeof(ConsoleFiles).Assembly;
        foreach (string name in assembly.GetManifestResourceNames())
        {
            if (!name.StartsWith(Prefix, StringComparison.Ordinal)
                || !ContentTypes.TryGetValue(Path.GetExtension(name), out string? type))
            {
                continue;
            }

            using Stream resource = assembly.GetManifestResourceStream(name)!;
            byte[] content = new byte[resource.Length];
            resource.ReadExactly(content);
            string route = name == Prefix + "index.html" ? "/" : "/" + name.Replace('\\', '/');
            root.MapMethods(route, [HttpMethods.Get, HttpMethods.Head], Serve(content, type));
        }
    }

    // Browsers revalidate each file, so they do not keep old modules after an upgrade.
    private static RequestDelegate Serve(byte[] content, string type)
    {
        var tag = new EntityTagHeaderValue($"\"{Convert.ToHexString(SHA256.HashData(content), 0, 12)}\"");
        return context =>
        {
            context.Response.Headers.CacheControl = "no-cache";
            return Results.Bytes(content, type, entityTag: tag).ExecuteAsync(context);
        };
    }
}
