using System.Text.Json.Nodes;
using Broker.Protocol.Input;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Authentication;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.Tokens;

namespace Broker.Server.Security.Sasl;

/// <summary>The identity provider's JWKS. The last keys stay in use while the provider is down. Thread-safe.</summary>
internal sealed partial class SigningKeys(TokenOptions options, TimeProvider time, ILogger logger)
{
    private const int MaxDocumentBytes = 1 << 20;

    /// <summary>Anyone can present an unknown key id, so the provider is asked at most this often.</summary>
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private readonly long _created = time.GetTimestamp();
    private IList<SecurityKey> _keys = [];
    private Task _refresh = Task.CompletedTask;
    private TimeSpan _attemptedAt = -MinInterval;
    private TimeSpan _loadedAt;

    private TimeSpan Now => time.GetElapsedTime(_created);

    /// <summary>Why the keys cannot be loaded from their file; null if they can, or are not in a file.</summary>
    public static string? CheckFile(TokenOptions options)
    {
        try
        {
            return FileOf(options) is not { } path || new JsonWebKeySet(SmallFile.ReadText(path)).GetSigningKeys().Any()
                ? null
                : $"{SecuritySettings.KeysUrl.Key}: {path} contains no signing key.";
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return $"{SecuritySettings.KeysUrl.Key}: cannot load {options.KeysUrl}: {e.GetBaseException().Message}";
        }
    }

    /// <summary>The current keys, refreshed first if they are stale or lack this id.</summary>
    public async Task<IList<SecurityKey>> GetAsync(string? keyId)
    {
        Task refresh;
        lock (_gate)
        {
            bool isKnown = _keys.Any(key => string.IsNullOrEmpty(keyId) || key.KeyId == keyId);
            if (isKnown && Now - _loadedAt < options.KeysRefresh)
                return _keys;

            refresh = _refresh.IsCompleted ? _refresh = RefreshAsync() : _refresh;

            // Once the provider is known to be down, valid tokens do not wait for it.
            if (isKnown && _attemptedAt > _loadedAt)
                return _keys;
        }

        await refresh;
        lock (_gate)
            return _keys;
    }

    private static string? FileOf(TokenOptions options) => options.KeysUrl is { } url && !SecuritySettings.IsWebUrl(url)
        ? new Uri("file:///" + url["file:".Length..].TrimStart('/')).LocalPath
        : null;

    private async Task RefreshAsync()
    {
        if (Now - _attemptedAt < MinInterval)
            await Task.Delay(MinInterval, time);

        IList<SecurityKey>? keys = null;
        try
        {
            keys = new JsonWebKeySet(await DownloadAsync()).GetSigningKeys();
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            string url = SecretFilter.HideInUrl(options.KeysUrl ?? options.Issuer);
            LogFailed(logger, url, SecretFilter.HideInUrl(e.GetBaseException().Message));
        }

        lock (_gate)
        {
            _attemptedAt = Now;
            if (keys is not null)
                (_keys, _loadedAt) = (keys, _attemptedAt);
        }
    }

    private async Task<string> DownloadAsync()
    {
        if (FileOf(options) is { } path)
            return SmallFile.ReadText(path);

        string? url = options.KeysUrl;
        using var http = new HttpClient { Timeout = RequestTimeout, MaxResponseContentBufferSize = MaxDocumentBytes };
        if (url is null)
        {
            var discovery = new Uri(options.Issuer.TrimEnd('/') + "/.well-known/openid-configuration");
            url = (string?)JsonNode.Parse(await http.GetStringAsync(discovery))?["jwks_uri"]
                ?? throw new IOException($"{discovery} has no jwks_uri");
        }

        return await http.GetStringAsync(new Uri(url));
    }

    [LoggerMessage(LogLevel.Warning, "Cannot load the token signing keys from {Url}: {Reason}")]
    private static partial void LogFailed(ILogger logger, string url, string reason);
}
