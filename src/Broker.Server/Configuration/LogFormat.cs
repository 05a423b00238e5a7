namespace Broker.Server.Configuration;

/// <summary>How <c>broker serve</c> writes log messages, one per line.</summary>
public enum LogFormat
{
    Text,
    Json,
}
