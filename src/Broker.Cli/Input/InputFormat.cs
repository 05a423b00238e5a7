namespace Broker.Cli.Input;

/// <summary>How input is divided into records.</summary>
internal enum InputFormat
{
    Lines,
    Raw,
    Json,
    Whole,
}
