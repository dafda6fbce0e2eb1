using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Toystore.Cli;

/// <summary>Prints the output of <c>--json</c>: camel case, indented, with as few escapes as possible.</summary>
internal static class Json
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        NumberHandling = JsonNumberHandling.Strict,
    };

    private static readonly JsonSerializerOptions LineOptions = new(Options) { WriteIndented = false };

    /// <summary>Prints a document in one line.</summary>
    public static Task PrintLineAsync<T>(Terminal terminal, T document) =>
        terminal.Output.WriteLineAsync(JsonSerializer.Serialize(document, LineOptions));

    /// <summary>Prints an indented document and a line end.</summary>
    public static Task PrintAsync<T>(Terminal terminal, T document) => terminal.Output.WriteLineAsync(Text(document));

    /// <summary>Returns an indented document.</summary>
    public static string Text<T>(T document) => JsonSerializer.Serialize(document, Options);
}
