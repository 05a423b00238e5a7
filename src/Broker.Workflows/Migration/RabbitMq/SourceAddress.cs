namespace Broker.Workflows.Migration.RabbitMq;

/// <summary>The parts of an AMQP URL, with RabbitMQ's defaults.</summary>
internal sealed class SourceAddress
{
    public const string PasswordVariable = "BROKER_FROM_PASSWORD";

    private const string Guest = "guest";

    public SourceAddress(string text)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out Uri? url) || url.Scheme is not ("amqp" or "amqps")
            || url.Segments.Length > 2 || url.UserInfo.Split(':') is not { Length: <= 2 } login)
        {
            // The URL may contain the password.
            throw new UsageException("--from must be amqp[s]://user@host:port/vhost, with the vhost / as %2F");
        }

        UsesTls = url.Scheme == "amqps";
        Host = url.IdnHost == "" ? "localhost" : url.IdnHost;
        Port = url.Port >= 0 ? url.Port : UsesTls ? 5671 : 5672;
        VirtualHost = url.Segments is [_, var name] ? Uri.UnescapeDataString(name) : "/";
        User = url.UserInfo == "" ? Guest : Uri.UnescapeDataString(login[0]);
        Password = Environment.GetEnvironmentVariable(PasswordVariable)
            ?? (login is [_, var password] ? Uri.UnescapeDataString(password) : Guest);
    }

    public bool UsesTls { get; }

    public string Host { get; }

    public int Port { get; }

    public string VirtualHost { get; }

    public string User { get; }

    public string Password { get; }

    public override string ToString() => $"{(UsesTls ? "amqps" : "amqp")}://{Host}:{Port}";
}
