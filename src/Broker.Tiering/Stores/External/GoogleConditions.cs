using System.Security.Cryptography;
using System.Text;
using Amazon.Runtime;

namespace Broker.Tiering.Stores.External;

/// <summary>Translates the conditional writes of the S3 client for Google Cloud Storage.</summary>
/// <remarks>
/// Cloud Storage serves the S3 API, but ignores <c>If-None-Match</c> on a write. Its own condition is an
/// <c>x-goog-</c> header, which it rejects beside the <c>x-amz-</c> headers that an AWS signature needs. So a
/// conditional write is signed again with Google's variant of that signature. Other requests are sent unchanged.
/// </remarks>
internal sealed class GoogleConditions(string accessKey, string secretKey) : HttpClientFactory
{
    public const string Endpoint = "https://storage.googleapis.com";

    private const string Algorithm = "GOOG4-HMAC-SHA256";

    /// <summary>Replaces <c>If-None-Match</c> and the AWS signature of a PUT that has no query.</summary>
    public void Translate(HttpRequestMessage request)
    {
        Uri address = request.RequestUri!;
        string time = request.Headers.GetValues("x-amz-date").Single();
        string payload = request.Headers.GetValues("x-amz-content-sha256").Single();
        string[] replaced = [.. request.Headers.Select(header => header.Key)
            .Where(name => name.StartsWith("x-amz-", StringComparison.OrdinalIgnoreCase))];
        foreach (string name in (string[])[.. replaced, "If-None-Match", "Authorization"])
            request.Headers.Remove(name);

        // Generation 0 matches only if there is no current object.
        (string Name, string Value)[] added =
            [("x-goog-content-sha256", payload), ("x-goog-date", time), ("x-goog-if-generation-match", "0")];
        foreach ((string name, string value) in added)
            request.Headers.Add(name, value);

        // The signature needs the headers in the order of their names.
        (string Name, string Value)[] signed =
        [
            ("content-md5", request.Content!.Headers.GetValues("Content-MD5").Single()),
            ("host", request.Headers.Host ?? address.Authority),
            .. added,
        ];
        string names = string.Join(';', signed.Select(header => header.Name));
        string values = string.Concat(signed.Select(header => $"{header.Name}:{header.Value}\n"));
        string scope = $"{time[..8]}/auto/storage/goog4_request";
        string signature = Sign(time, scope, $"PUT\n{address.AbsolutePath}\n\n{values}\n{names}\n{payload}");
        request.Headers.TryAddWithoutValidation(
            "Authorization",
            $"{Algorithm} Credential={accessKey}/{scope}, SignedHeaders={names}, Signature={signature}");
    }

    // The S3 client keeps one HttpClient, and its caller sets the timeouts.
    public override HttpClient CreateHttpClient(IClientConfig clientConfig) =>
        new(new Translator(this)) { Timeout = Timeout.InfiniteTimeSpan };

    public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => true;

    public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;

    private string Sign(string time, string scope, string canonicalRequest)
    {
        string digest = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(canonicalRequest)));
        byte[] key = Encoding.UTF8.GetBytes("GOOG4" + secretKey);
        foreach (string part in (string[])[.. scope.Split('/'), $"{Algorithm}\n{time}\n{scope}\n{digest}"])
            key = HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(part));
        return Convert.ToHexStringLower(key);
    }

    private sealed class Translator(GoogleConditions conditions)
        : DelegatingHandler(new SocketsHttpHandler { AllowAutoRedirect = false })
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.Method == HttpMethod.Put && request.Headers.NonValidated.Contains("If-None-Match"))
                conditions.Translate(request);
            return base.SendAsync(request, cancellationToken);
        }
    }
}
