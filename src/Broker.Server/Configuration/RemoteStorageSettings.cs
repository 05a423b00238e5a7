using static Broker.Server.Configuration.SettingRole;

namespace Broker.Server.Configuration;

/// <summary>Where the object store is and how to reach it. A string that is not set is null.</summary>
internal sealed record RemoteStorageOptions
{
    public string? Url { get; init; }

    public bool IsEnabled => Url is not null;

    public string? Endpoint { get; init; }

    public string? Region { get; init; }

    public bool UsesPathStyle { get; init; } = true;

    public string? AccessKey { get; init; }

    public string? SecretKey { get; init; }

    public string? ConnectionString { get; init; }

    /// <summary>The value of <c>x-amz-server-side-encryption</c>.</summary>
    public string? Encryption { get; init; }

    public string? KmsKey { get; init; }

    public string? EncryptionScope { get; init; }

    public bool RequiresConditionalWrites { get; init; } = true;

    /// <summary>The timeout of one attempt, plus as much again for every 16 MiB.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The most requests in flight, separately for reads, writes and lookups.</summary>
    public int MaxConcurrentRequests { get; init; } = 32;

    /// <summary>Leaves out the secrets.</summary>
    public override string ToString() => Url ?? "off";
}

/// <summary>The settings of the object store that tiered storage and backups use.</summary>
internal static class RemoteStorageSettings
{
    private static readonly RemoteStorageOptions Defaults = new();

    public static readonly SettingTable Table = new();

    private static readonly SettingSection<RemoteStorageOptions> Section =
        new(Table, o => o.RemoteStorage, (o, v) => o with { RemoteStorage = v });

    // The URLs are validated in Check, whose errors do not quote them: a wrong one may contain credentials.
    public static readonly Setting<string> Url = SettingKind.Text(
        "remote.storage.url", "", $"{StoreLocation.Forms}, or empty",
        "The store for [tiered storage](tiered-storage.md) and backups, the same on all brokers; empty: none.")
        .Declare(
            Section, (o, v) => o with { Url = NullIfEmpty(v) },
            MustAgree(o => o.RemoteStorage.Url?.TrimEnd('/') ?? ""));

    public static readonly Setting<string> Endpoint = SettingKind.Text(
        "remote.storage.endpoint", "", "an http or https URL, or empty",
        "The S3-compatible server, or the Azure account's blob endpoint for a managed identity.")
        .Declare(Section, (o, v) => o with { Endpoint = NullIfEmpty(v)?.TrimEnd('/') }, Local);

    public static readonly Setting<string> Region = SettingKind.Text(
        "remote.storage.s3.region", "", "a region, or empty",
        "Empty: `us-east-1` with an endpoint, otherwise the region of the AWS environment. `gs://` ignores it.")
        .Declare(Section, (o, v) => o with { Region = NullIfEmpty(v) }, Local);

    public static readonly Setting<bool> PathStyle = SettingKind.Flag(
        "remote.storage.s3.path.style", Defaults.UsesPathStyle,
        "Whether requests to `remote.storage.endpoint` name the bucket in the path instead of the host.")
        .Declare(Section, (o, v) => o with { UsesPathStyle = v }, Local);

    public static readonly Setting<string> AccessKey = SettingKind.Text(
        "remote.storage.s3.access.key", "", "an access key id, or empty",
        "For `gs://`, an HMAC key. Empty: the credentials of the AWS environment, such as an instance or pod role.")
        .Declare(Section, (o, v) => o with { AccessKey = NullIfEmpty(v) }, Local);

    public static readonly Setting<string> SecretKey = SettingKind.Text(
        "remote.storage.s3.secret.key", "", "a secret, or empty", "The secret of that access key.")
        .Declare(Section, (o, v) => o with { SecretKey = NullIfEmpty(v) }, Local);

    public static readonly Setting<string> ConnectionString = SettingKind.Text(
        "remote.storage.azure.connection.string", "", "a connection string, or empty",
        "Holds an account key or a shared access signature. Empty: a managed or workload identity.")
        .Declare(Section, (o, v) => o with { ConnectionString = NullIfEmpty(v) }, Local);

    public static readonly Setting<string> Encryption = SettingKind.Choice(
        "remote.storage.s3.sse", "none", ["none", "AES256", "aws:kms", "aws:kms:dsse"],
        "The server-side encryption that uploads request; `none` leaves it to the bucket's default.")
        .Declare(
            Section, (o, v) => o with { Encryption = v == "none" ? null : v },
            MustAgree(o => o.RemoteStorage.Encryption ?? "none"));

    public static readonly Setting<string> KmsKey = SettingKind.Text(
        "remote.storage.s3.kms.key.id", "", "a key id, alias or ARN, or empty",
        "The key for `aws:kms` and `aws:kms:dsse`. Empty: the key that AWS manages.")
        .Declare(Section, (o, v) => o with { KmsKey = NullIfEmpty(v) }, Local);

    public static readonly Setting<string> EncryptionScope = SettingKind.Text(
        "remote.storage.azure.encryption.scope", "", "a name, or empty",
        "The encryption scope of uploads. Empty: the container's default.")
        .Declare(Section, (o, v) => o with { EncryptionScope = NullIfEmpty(v) }, Local);

    public static readonly Setting<bool> ConditionalWrites = SettingKind.Flag(
        "remote.storage.require.conditional.writes", true,
        "Uploads no data to a store that ignores conditional writes, which keep other clusters out of the prefix.")
        .Declare(
            Section, (o, v) => o with { RequiresConditionalWrites = v },
            MustAgree(o => o.RemoteStorage.RequiresConditionalWrites));

    public static string GoogleNeedsKey =>
        $"{Url.Key}: Google Cloud Storage needs a service account's HMAC key in {AccessKey.Key} and {SecretKey.Key}.";

    public static void Check(BrokerOptions broker, SettingErrors errors)
    {
        RemoteStorageOptions options = broker.RemoteStorage;
        if (!options.IsEnabled)
            return;

        StoreLocation? location = StoreLocation.Parse(options.Url);
        if (location is null)
            errors.Add(Url.Key, $"invalid value; expected: {StoreLocation.Forms}, without credentials or a query.");
        if (options.Endpoint is { } endpoint && !(Uri.TryCreate(endpoint, UriKind.Absolute, out Uri? uri)
            && uri is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" }))
        {
            errors.Add(Endpoint.Key, "invalid value; expected: an HTTP(S) URL without credentials or a query.");
        }

        if ((options.AccessKey is null) != (options.SecretKey is null))
            errors.Add(AccessKey.Key, $"set both this and {SecretKey.Key}, or neither.");
        if (options is { KmsKey: not null, Encryption: null or "AES256" })
            errors.Add(KmsKey.Key, $"it needs {Encryption.Key}=aws:kms or aws:kms:dsse.");
        if (options.Encryption is not null && location is { Kind: not StoreKind.S3 })
            errors.Add(Encryption.Key, "it applies only to an s3:// store. Remove it.");
        if (options.EncryptionScope is not null && location is { Kind: not StoreKind.Azure })
            errors.Add(EncryptionScope.Key, "it applies only to an azure:// store. Remove it.");
        if (location?.Kind == StoreKind.Azure && options.ConnectionString is null
            && options.Endpoint?.StartsWith("https://", StringComparison.Ordinal) != true)
        {
            errors.Add(Url.Key, $"Azure needs {ConnectionString.Key}, or for a managed identity {Endpoint.Key}, "
                + "such as https://ACCOUNT.blob.core.windows.net.");
        }

        if (location?.Kind == StoreKind.Google && options.AccessKey is null)
            errors.Add(GoogleNeedsKey);
        if (location?.Kind == StoreKind.Directory && IsInside(location.Prefix, broker.DataDirectory))
            errors.Add(Url.Key, "the directory is inside data.dir; use one that outlives it and all brokers share.");
    }

    private static string? NullIfEmpty(string? text) => string.IsNullOrEmpty(text) ? null : text;

    private static bool IsInside(string path, string directory) =>
        Path.GetRelativePath(directory, path) is var relative && !Path.IsPathRooted(relative)
        && relative.Split(Path.DirectorySeparatorChar)[0] != "..";
}
