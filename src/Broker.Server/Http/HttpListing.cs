using Broker.Server.Services.Listings;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Broker.Server.Http;

/// <summary>Runs an HTTP request whose response grows with the cluster within a <see cref="ListingMemory"/>.</summary>
internal static class HttpListing
{
    /// <summary>How long a client may take to read its response while other requests wait for that memory.</summary>
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);
    private static readonly MinDataRate UploadRate = new(bytesPerSecond: 32 << 10, TimeSpan.FromSeconds(5));

    /// <param name="bytes">An upper estimate for the response, which is reserved until it is sent.</param>
    /// <exception cref="ListingRefusedException">The request got no memory, and has not run.</exception>
    public static async Task RunAsync(HttpContext http, ListingMemory memory, long bytes, Func<Task> respond)
    {
        using var listing = new Listing(memory, http.RequestAborted);
        await listing.AddAsync(0, expected: bytes);
        if (http.Request.Protocol == HttpProtocol.Http11)
            http.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = UploadRate;

        // Its disposal awaits a running check, which must not abort the connection's next request.
        await using ITimer check = memory.Time.CreateTimer(
            _ => AbortIfNeeded(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        http.Response.OnStarting(() => Task.FromResult(check.Change(ReadTimeout, CheckInterval)));
        await respond();

        void AbortIfNeeded()
        {
            if (memory.HasWaiters)
                http.Abort();
        }
    }
}
