using System.Security.Cryptography.X509Certificates;
using System.Text;
using Broker.Client;
using Broker.Client.Security;
using Broker.Protocol;
using Broker.Protocol.Input;
using Broker.Protocol.Security;
using Broker.Tiering.Stores.External;
using Broker.Workflows.Deployment;

namespace Broker.Cli.Commands.Apps;

/// <summary>An application's credentials file. A rewrite keeps its comments, and the keys that users added.</summary>
internal sealed class AppFile
{
    private const string PasswordKey = "sasl.password";
    private const string AuthorityKey = "ssl.ca.pem";

    private readonly string _user;
    private readonly string _marker;
    private readonly string[] _comments;
    private readonly Dictionary<string, string> _values = [];

    /// <exception cref="UsageException">The file is not that of this user.</exception>
    public AppFile(string path, string user, ClusterDescription cluster)
    {
        // A link stays a link, as that of a mounted secret must.
        path = Path.GetFullPath(path);
        Location = File.Exists(path) ? File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path : path;
        (_user, Cluster) = (user, cluster);
        _marker = $"# Credentials for the cluster {cluster.ClusterId}. Keep them secret.";
        _comments = [_marker];
        if (Directory.Exists(path) || !Directory.Exists(Path.GetDirectoryName(path)))
            throw new UsageException($"cannot write {path}; name a file in an existing directory with --file");
        if (!File.Exists(path))
            return;

        byte[] content = CredentialsFile.Read(path).Content;
        _values = ClientProfile.Parse(path, content);
        _comments = [.. InputText.Decode(content, path).Split('\n', StringSplitOptions.TrimEntries).Where(IsComment)];
        if (_values.GetValueOrDefault("sasl.username") != user || Password is null)
            throw NotOwn();

        static bool IsComment(string line) => line is ['#', ..];
    }

    public string Location { get; }

    public ClusterDescription Cluster { get; }

    /// <summary>Null until a new file gets one.</summary>
    public string? Password => _values.GetValueOrDefault(PasswordKey);

    /// <summary>The CAs in a file of their own, for clients that cannot read them from this one.</summary>
    public string? AuthorityFile => _values.ContainsKey(AuthorityKey) ? Path.ChangeExtension(Location, "ca.crt") : null;

    public string this[string key] => _values.GetValueOrDefault(key, "");

    /// <summary>Whether the cluster accepts a password of this user, through the caller's listener.</summary>
    public async Task<bool> AcceptsAsync(ClientOptions admin, string password, CancellationToken token)
    {
        SaslOptions login = new() { Mechanism = MechanismOf(admin), Username = _user, Password = password };
        try
        {
            await using BrokerClient client = await BrokerClient.ConnectAsync(admin with { Sasl = login }, token);
            return true;
        }
        catch (RequestException e) when (e.Code == ErrorCode.SaslAuthenticationFailed)
        {
            return false;
        }
    }

    /// <summary>Returns whether the file's password works. The file may hold the only copy of that password.</summary>
    /// <exception cref="UsageException">The file belongs to another cluster.</exception>
    public async Task<bool> CheckAsync(ClientOptions admin, CancellationToken token) => Password is { } password
        && (await AcceptsAsync(admin, password, token) || (_comments.Contains(_marker) ? false : throw NotOwn()));

    /// <summary>Takes the addresses and the trusted CAs of the caller's own connection.</summary>
    public void SetConnection(ClientOptions admin)
    {
        _values["bootstrap.servers"] = string.Join(',', Cluster.Brokers.Select(broker => broker.Address));
        _values["security.protocol"] = admin.Tls is null ? "SASL_PLAINTEXT" : "SASL_SSL";
        _values["sasl.mechanism"] = MechanismOf(admin) switch
        {
            SaslMechanism.Plain => "PLAIN",
            SaslMechanism.ScramSha256 => ScramMechanism.Sha256.Name,
            _ => ScramMechanism.Sha512.Name,
        };
        _values["sasl.username"] = _user;
        _values.TryAdd(PasswordKey, "");
        if (AuthoritiesOf(admin) is { } authorities)
            _values[AuthorityKey] = authorities.ExportCertificatePems();
        else
            _values.Remove(AuthorityKey);
    }

    /// <summary>
    /// Adds the CAs that the caller trusts, which change when the cluster's CA does. The file's own stay, because the
    /// application may use another listener than the caller.
    /// </summary>
    public void AddAuthorities(ClientOptions admin)
    {
        if (!_values.TryGetValue(AuthorityKey, out string? pem) || AuthoritiesOf(admin) is not { } added)
            return;
        X509Certificate2Collection own = Certificates.ParseCertificates($"{AuthorityKey} in {Location}", pem);
        own.AddRange(added.ExceptBy(own.Select(each => each.Thumbprint), each => each.Thumbprint).ToArray());
        _values[AuthorityKey] = own.ExportCertificatePems();
    }

    /// <summary>
    /// Replaces the file once the cluster has made a change, so that a running client reads no password too early. A
    /// file that cannot be written fails before that change.
    /// </summary>
    public async Task WriteAfterAsync(string password, Func<Task> change)
    {
        _values[PasswordKey] = password;
        IEnumerable<string> lines = _comments.Concat(_values.Select(each => $"{each.Key}={Escape(each.Value)}"));
        List<(string Staged, string Path)> files = [];
        try
        {
            if (AuthorityFile is { } authority)
                Stage(authority, _values[AuthorityKey], UnixFileMode.GroupRead | UnixFileMode.OtherRead);
            Stage(Location, string.Join('\n', lines), UnixFileMode.None);
            await change();
            files.ForEach(file => File.Move(file.Staged, file.Path, overwrite: true));
        }
        finally
        {
            files.ForEach(file => File.Delete(file.Staged));
        }

        void Stage(string path, string text, UnixFileMode readers)
        {
            files.Add((AtomicFile.Stage(path, Encoding.UTF8.GetBytes(text + "\n")), path));
            KeepAccess(path, files[^1].Staged, readers);
        }
    }

    /// <summary>A service that can read a file must be able to read its replacement.</summary>
    /// <param name="readers">The users beside its owner who may read a new file.</param>
    private static void KeepAccess(string path, string staged, UnixFileMode readers)
    {
        if (OperatingSystem.IsWindows())
            return;
        UnixFileMode mode = File.Exists(path) ? File.GetUnixFileMode(path) : File.GetUnixFileMode(staged) | readers;
        if (OperatingSystem.IsLinux() && FileOwner.Of(path) is { } owner && owner != FileOwner.Of(staged))
        {
            owner.Give(staged);
            if (!owner.HasSameReaders(FileOwner.Of(staged), mode))
            {
                throw new UsageException($"cannot give the new {path} its user {owner.User} and group {owner.Group}; "
                    + "run this as root, or as that user with that group");
            }
        }

        File.SetUnixFileMode(staged, mode);
    }

    /// <summary>Null if the caller trusts the system's CAs, or has no TLS.</summary>
    private static X509Certificate2Collection? AuthoritiesOf(ClientOptions admin) => admin.Tls is { CaFile: { } file }
        ? Certificates.LoadTrust(file, admin.Tls.CaPassword).CustomTrustStore
        : admin.Tls?.Authorities;

    private static SaslMechanism MechanismOf(ClientOptions admin) =>
        admin.Sasl is { Mechanism: not SaslMechanism.OAuthBearer and var own } ? own : SaslMechanism.ScramSha512;

    private static string Escape(string value) => value.Replace(@"\", @"\\", StringComparison.Ordinal)
        .Replace("\n", @"\n", StringComparison.Ordinal).Replace("\r", @"\r", StringComparison.Ordinal);

    private UsageException NotOwn() => new(
        $"{Location} exists, and is not the credentials file of '{_user}' in this cluster; name another with --file");
}
