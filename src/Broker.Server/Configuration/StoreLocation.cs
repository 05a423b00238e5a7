using System.Text.RegularExpressions;

namespace Broker.Server.Configuration;

internal enum StoreKind
{
    Directory,
    S3,
    Azure,
    Google,
}

/// <summary>A parsed <c>remote.storage.url</c>.</summary>
/// <param name="Url">Without a trailing slash.</param>
/// <param name="Bucket">The bucket or container; empty for a directory.</param>
/// <param name="Prefix">The directory's path, or a key prefix that is empty or ends with a slash.</param>
internal sealed partial record StoreLocation(StoreKind Kind, string Url, string Bucket, string Prefix)
{
    public const string Forms = "s3://bucket/prefix, gs://bucket/prefix, azure://container/prefix, file:///directory";

    /// <summary>Null if the URL is invalid. It cannot hold credentials, so it is safe to log.</summary>
    public static StoreLocation? Parse(string? url)
    {
        url = url?.TrimEnd('/') ?? "";
        if (CloudUrl().Match(url) is { Success: true, Groups: var parts })
        {
            return new StoreLocation(
                parts["scheme"].Value switch { "s3" => StoreKind.S3, "gs" => StoreKind.Google, _ => StoreKind.Azure },
                url,
                parts["bucket"].Value,
                (parts["prefix"].Value + "/")[1..]);
        }

        return url.StartsWith("file:///", StringComparison.Ordinal)
            && Uri.TryCreate(url, UriKind.Absolute, out Uri? file) && file is { Query: "", Fragment: "" }
            ? new StoreLocation(StoreKind.Directory, url, "", file.LocalPath)
            : null;
    }

    [GeneratedRegex(@"^(?<scheme>s3|gs|azure)://(?<bucket>[a-z0-9][a-z0-9._-]{1,62})"
        + @"(?<prefix>(/[A-Za-z0-9_=-][A-Za-z0-9._=-]*)*)\z")]
    private static partial Regex CloudUrl();
}
