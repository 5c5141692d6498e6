using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace LogBroker.WebConsole.Tests;

/// <summary>axe sees a page only at rest. This measures each kind of button in each state.</summary>
public sealed class ButtonContrastTests(Chromium browser, Shop shop)
{
    /// <summary>WCAG's minimum for text.</summary>
    private const double ContrastMin = 4.5;

    /// <summary>Adds a button for each class that a style sheet has a rule for, so that no kind depends on the pages visited.</summary>
    private const string AddButtonOfEachClass =
        """
        () => {
            const rules = [...document.styleSheets].flatMap(sheet => [...sheet.cssRules]).map(rule => rule.cssText).join('\n');
            const classes = new Set([...rules.matchAll(/button\.([a-z-]+)/g)].map(found => found[1]));
            const add = (parent, className) =>
                parent.append(Object.assign(document.createElement('button'), { className, textContent: 'A' }));
            const main = document.querySelector('main');
            for (const surface of ['', 'card', 'notice warn', 'notice bad']) {
                const parent = Object.assign(main.appendChild(document.createElement('div')), { className: surface });
                for (const name of ['', 'primary', 'small caution', ...classes]) add(parent, name);
            }
        }
        """;

    /// <summary>Marks one button of each kind that is not measured yet, and returns the kinds.</summary>
    private const string MarkKinds =
        """
        known => {
            const kinds = new Set();
            for (const button of document.querySelectorAll('button, .button, .segments > a')) {
                const kind = `${button.parentElement.className} > ${button.className} ${button.ariaPressed ?? button.ariaCurrent}`;
                if (!button.checkVisibility() || known.includes(kind) || kinds.has(kind)) continue;
                kinds.add(kind);
                button.setAttribute('data-kind', kind);
            }
            return [...kinds];
        }
        """;

    /// <summary>Paints the backgrounds from the page inwards, and the text on them, with the opacity and filters that apply.</summary>
    private const string Measure =
        """
        () => [...document.querySelectorAll('[data-kind]')].map(button => {
            const pen = new OffscreenCanvas(1, 1).getContext('2d', { willReadFrequently: true });
            const luminanceAfter = color => {
                pen.fillStyle = color;
                pen.fillRect(0, 0, 1, 1);
                const [r, g, b] = [...pen.getImageData(0, 0, 1, 1).data].map(byte => byte / 255)
                    .map(c => (c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4));
                return 0.2126 * r + 0.7152 * g + 0.0722 * b;
            };
            const styles = [];
            for (let one = button; one; one = one.parentElement) styles.unshift(getComputedStyle(one));
            let background;
            for (const style of styles) {
                pen.globalAlpha *= style.opacity;
                if (style.filter !== 'none') pen.filter = style.filter;
                background = luminanceAfter(style.backgroundColor);
            }
            const text = luminanceAfter(styles.at(-1).color);
            return (Math.max(text, background) + 0.05) / (Math.min(text, background) + 0.05);
        })
        """;

    private static readonly string[][] PseudoClasses = [[], ["hover"], ["hover", "active"], ["focus", "focus-visible"]];

    /// <summary>Each is set on the button, or on its parent.</summary>
    private static readonly string[] Attributes = ["data-at-rest", "disabled", "aria-disabled", "aria-busy"];

    [HeavyFact]
    public async Task Every_button_can_be_read_in_each_state_and_both_themes()
    {
        await using Tab tab = await browser.OpenAsync(await shop.SiteAsync(), "/console/topics/orders/records");
        List<string> kinds = [];
        List<string> faults = [];
        await tab.Rows.First.ClickAsync();
        await Expect(tab.Button("Save").First).ToBeVisibleAsync();
        await MeasureAsync(tab, kinds, faults);

        await tab.Page.GotoAsync("/console/topics/orders/partitions");
        await tab.Button("Purge…").ClickAsync();
        await tab.Button("Show the plan").ClickAsync();
        await Expect(tab.Button("Delete records")).ToBeVisibleAsync();
        await tab.Page.EvaluateAsync("async () => (await import('/console/assets/shared/widgets.js')).toast('Failed', 'bad')");
        await tab.Page.EvaluateAsync(AddButtonOfEachClass);
        await MeasureAsync(tab, kinds, faults);

        await tab.Page.GotoAsync("/console/topics/orders/overview");
        await tab.Page.SetViewportSizeAsync(375, 700);
        await Expect(tab.Page.Locator(".segments button").First).ToBeVisibleAsync();
        await MeasureAsync(tab, kinds, faults);

        Assert.Contains(kinds, kind => kind.Contains("> danger", StringComparison.Ordinal));
        Assert.True(faults.Count == 0, string.Join('\n', faults.Take(30)));
    }

    private static async Task MeasureAsync(Tab tab, List<string> measured, List<string> faults)
    {
        // A refresh would remove the marks.
        await tab.Page.RouteAsync("**/console/api/**", _ => { });
        await tab.Page.Mouse.MoveAsync(0, 0);
        string[] kinds = await tab.Page.EvaluateAsync<string[]>(MarkKinds, measured);
        measured.AddRange(kinds);

        ICDPSession devTools = await tab.Page.Context.NewCDPSessionAsync(tab.Page);
        int root = (await devTools.SendAsync("DOM.getDocument"))!.Value.GetProperty("root").GetProperty("nodeId").GetInt32();
        await devTools.SendAsync("CSS.enable");
        var found = await devTools.SendAsync("DOM.querySelectorAll", new() { ["nodeId"] = root, ["selector"] = "[data-kind]" });
        foreach (string[] forced in PseudoClasses)
        {
            await Task.WhenAll(found!.Value.GetProperty("nodeIds").EnumerateArray().Select(node =>
                devTools.SendAsync("CSS.forcePseudoState", new() { ["nodeId"] = node.GetInt32(), ["forcedPseudoClasses"] = forced })));
            foreach (ColorScheme theme in (ColorScheme[])[ColorScheme.Dark, ColorScheme.Light])
            {
                await tab.Page.EmulateMediaAsync(new() { ColorScheme = theme });
                foreach (string attribute in Attributes)
                {
                    await SetAsync(tab, attribute, isOn: true);
                    double[] contrasts = await tab.Page.EvaluateAsync<double[]>(Measure);
                    await SetAsync(tab, attribute, isOn: false);
                    Assert.Equal(kinds.Length, contrasts.Length);
                    faults.AddRange(kinds.Zip(contrasts).Where(one => one.Second < ContrastMin)
                        .Select(one => $"{one.First}: {one.Second:0.0} with {theme}, {attribute}, {string.Join(' ', forced)}"));
                }
            }
        }

        await devTools.DetachAsync();
        await tab.Page.UnrouteAllAsync();
    }

    private static async Task SetAsync(Tab tab, string attribute, bool isOn) => await tab.Page.EvaluateAsync(
        """
        ([name, isOn]) => document.querySelectorAll('[data-kind]').forEach(button => {
            const element = name === 'aria-busy' ? button.parentElement : button;
            if (isOn) element.setAttribute(name, 'true');
            else element.removeAttribute(name);
        })
        """,
        new object[] { attribute, isOn });
}
