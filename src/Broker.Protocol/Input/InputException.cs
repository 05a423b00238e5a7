namespace Broker.Protocol.Input;

/// <summary>A user's input is too large, is not text, or is a directory. The message names it and the remedy.</summary>
internal sealed class InputException(string message) : IOException(message);
