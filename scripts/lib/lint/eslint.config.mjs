import js from "@eslint/js";
import globals from "globals";

// Modules under src/ run in the browser. Tests run in Node.js and may pass functions to a browser.
export default [
    js.configs.recommended,
    { rules: { eqeqeq: ["error", "smart"], "no-var": "error", "prefer-const": "error" } },
    { files: ["src/**", "tests/**"], languageOptions: { globals: globals.browser } },
    { ignores: ["src/**"], languageOptions: { globals: globals.node } },
];
